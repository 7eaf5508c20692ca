//! Runs the sandbox until Ctrl-C, for Terraform configurations of your own.

mod machines;
mod options;
mod state_folder;

use std::io::{IsTerminal, Write};
use std::process::ExitCode;
use std::sync::Arc;

use clap::Parser as _;
use sandbox::control::Control;
use sandbox::{Sandbox, SandboxConfig};
use tokio::signal::unix::{SignalKind, signal};
use tracing_subscriber::EnvFilter;

use crate::options::Options;
use crate::state_folder::StateFolder;

#[tokio::main]
async fn main() -> ExitCode {
    let options = Options::parse();
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new("info"));
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        .with_ansi(std::io::stderr().is_terminal())
        .with_target(false)
        .init();
    match run(options).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let _ = writeln!(std::io::stderr(), "Error: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn run(options: Options) -> Result<(), Box<dyn std::error::Error>> {
    if options.prepare {
        sandbox::python::interpreter().await?;
        return Ok(());
    }
    let mut config = SandboxConfig {
        number: options.number,
        ..SandboxConfig::default()
    };
    config.aws.port = options.port;
    config.aws.timing.latency = options.latency();
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let folder = StateFolder::open(options.state_dir)?;
    let sandbox = tokio::select! {
        _ = interrupt.recv() => return Ok(()),
        _ = terminate.recv() => return Ok(()),
        started = Sandbox::start(config) => Arc::new(started?),
    };
    if options.new_account {
        // AWS starts with 5 vCPUs.
        sandbox.set_instance_quota(Some(2));
        sandbox
            .digitalocean()
            .configure(sandbox::digitalocean::Config::limit_to_new_account);
        sandbox
            .gcp()
            .configure(sandbox::gcp::Config::limit_to_new_account);
    }
    let control = Control::start(Arc::clone(&sandbox), options.control_port).await?;

    let machines = machines::boot(&sandbox, options.machines).await?;

    let for_terraform = folder.configure_terraform()?;
    let has_provider = !for_terraform.is_empty();
    let mut env = sandbox.env_of_all_clouds();
    env.push(("SANDBOX_CONTROL_URL".to_owned(), control.url()));
    env.push(("SANDBOX_NETWORK".to_owned(), sandbox.vpc_cidr().to_string()));
    env.extend(for_terraform);
    folder.write_script(&env)?;
    print(&instructions(&sandbox, &control, &folder, has_provider));
    print(&machines);

    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    Ok(())
}

/// Ignores a closed standard output: the sandbox keeps running.
fn print(text: &str) {
    let mut out = std::io::stdout().lock();
    let _ = out.write_all(text.as_bytes());
    let _ = out.flush();
}

fn instructions(
    sandbox: &Sandbox,
    control: &Control,
    folder: &StateFolder,
    has_provider: bool,
) -> String {
    let provider = if has_provider {
        "The script also configures Terraform and OpenTofu to use the provider from this build."
    } else {
        "The provider is not built: run `make build` and start the sandbox again."
    };
    format!(
        "
The sandbox is running.

  AWS API      {aws}
  Control API  {control}
  Network      {network}

To use it, run these commands in another terminal:

  . {script}
  cp -r examples/quickstart /tmp/try && cd /tmp/try
  export TF_VAR_cidr_block=$SANDBOX_NETWORK TF_VAR_admin_cidrs='[\"127.0.0.0/8\"]'
  terraform init && terraform apply

{provider}
For another cloud, set `TF_VAR_provider_type` to `gcp` or `digitalocean`.
To list all cloud resources, run `curl {control}/inventory`.

Press Ctrl-C to stop the sandbox. This deletes everything in it.
",
        aws = sandbox.aws().endpoint(),
        control = control.url(),
        network = sandbox.vpc_cidr(),
        script = folder.script().display(),
    )
}
