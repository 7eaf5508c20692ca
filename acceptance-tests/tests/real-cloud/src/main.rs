//! `make test-cloud`: runs the life cycle of a region in a real account, with the credentials of
//! the shell.

#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "the output of the program"
)]

use std::error::Error;
use std::fs;
use std::hash::{BuildHasher as _, RandomState};
use std::path::PathBuf;
use std::process::{ExitCode, Stdio};

use clap::Parser;
use clouds::CloudRegion;
use provider_requests::account::{Account, DescribeAccount};
use sandbox_core::cli_config;
use serde_json::{Value as Json, json};
use terraform_driver::{Tool, ask_provider};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, PREVIOUS_TALOS, TALOS};
use tokio::process::Command;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::JoinHandle;

type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

/// Exists from before the first apply until everything is deleted.
const VARIABLES: &str = "terraform.tfvars.json";

/// Title, variable and new value.
const CHANGES: [(&str, &str, &str); 5] = [
    ("Add a worker", "workers", "2"),
    ("Remove a worker", "workers", "1"),
    ("Upgrade Talos", "talos", TALOS),
    ("Upgrade Kubernetes", "kubernetes", KUBERNETES),
    ("Replace the worker", "worker_type", "medium"),
];

/// Create, change, import and destroy a region in a real cloud account. This costs money
#[derive(Parser)]
#[command(name = "test-cloud")]
struct Options {
    #[arg(long, value_parser = ["aws", "digitalocean", "gcp"])]
    cloud: String,
    /// ID of the account, team or project. It confirms that you accept the costs
    #[arg(long, default_value = "")]
    account: String,
    /// CIDR block of the network
    #[arg(long, default_value = "10.199.0.0/16")]
    cidr_block: String,
    /// Folder for the state
    #[arg(long)]
    folder: PathBuf,
}

#[tokio::main]
async fn main() -> ExitCode {
    match run(Options::parse()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn run(
    Options {
        cloud,
        account,
        cidr_block,
        folder,
    }: Options,
) -> Result {
    let region = CloudRegion::named(cloud.parse()?, "nyc1")?;
    let id = describe_account(&region, None).await?.id;
    println!(
        "This test costs money. It runs up to 5 instances and 2 load balancers in `{id}` on \
         {cloud}, possibly for hours."
    );
    if id != account {
        return Err(format!(
            "nothing was created. To accept the costs, run `make test-cloud CLOUD={cloud} \
             ACCOUNT={id}`."
        )
        .into());
    }

    let folder = std::path::absolute(folder)?;
    fs::create_dir_all(&folder)?;
    let lock = fs::File::create(folder.join("lock"))?;
    lock.try_lock().map_err(|_| {
        format!(
            "another test is using `{}`. Wait until it ends.",
            folder.display()
        )
    })?;
    fs::write(folder.join("main.tf"), include_str!("main.tf"))?;
    // The terminal sends Ctrl-C to Terraform too, which then saves its state.
    let mut interrupts = signal(SignalKind::interrupt())?;
    let interrupt = tokio::spawn(async move { interrupts.recv().await });
    let test = Test {
        tool: Tool::any().await?,
        cli_config: cli_config::linked_dev_overrides(&folder)?,
        folder,
        region,
        interrupt,
    };
    if test.folder.join(VARIABLES).exists() {
        println!("An earlier run did not clean up. This run only does that.");
        return test.clean_up().await;
    }
    let variables = json!({
        "environment": format!("test-{:06x}", RandomState::new().hash_one(0) >> 40),
        "cloud": cloud, "account": account, "cidr_block": cidr_block,
        "talos": PREVIOUS_TALOS, "kubernetes": PREVIOUS_KUBERNETES, "workers": "1", "worker_type": "small",
    });
    let result = test.steps(variables).await;
    test.clean_up().await?;
    result.inspect(|()| println!("All steps passed."))
}

async fn describe_account(region: &CloudRegion, environment: Option<&str>) -> Result<Account> {
    let request = DescribeAccount {
        environment: environment.map(str::to_owned),
        ..DescribeAccount::default()
    };
    let provider = Command::new(cli_config::provider()?);
    Ok(ask_provider(provider, region.clone(), request).await?)
}

/// The provider's timeouts limit the time. Killing Terraform would lose what it has created.
async fn execute(command: &mut Command, arguments: &[&str]) -> Result<Vec<u8>> {
    let output = command
        .args(arguments)
        .stdin(Stdio::null())
        .spawn()?
        .wait_with_output()
        .await?;
    if !output.status.success() {
        return Err(format!(
            "`{}` ended with {}. Its output is above.",
            arguments.join(" "),
            output.status
        )
        .into());
    }
    Ok(output.stdout)
}

struct Test {
    tool: Tool,
    cli_config: PathBuf,
    folder: PathBuf,
    region: CloudRegion,
    interrupt: JoinHandle<Option<()>>,
}

impl Test {
    fn command(&self) -> Command {
        let mut command = Command::new(&self.tool.program);
        command
            .current_dir(&self.folder)
            .env("TF_CLI_CONFIG_FILE", &self.cli_config)
            .env("TF_INPUT", "0");
        command.env_remove("TF_DATA_DIR").env_remove("TF_WORKSPACE");
        command
    }

    async fn terraform(&self, arguments: &[&str]) -> Result {
        if self.interrupt.is_finished() {
            return Err("the test was interrupted.".into());
        }
        execute(&mut self.command(), arguments).await.map(drop)
    }

    async fn apply(&self, title: &str, variables: &Json) -> Result {
        println!("\n── {title}");
        fs::write(
            self.folder.join(VARIABLES),
            json!({ "test": variables }).to_string(),
        )?;
        self.terraform(&["apply", "-auto-approve"]).await?;
        self.terraform(&["plan", "-detailed-exitcode"]).await
    }

    async fn steps(&self, mut variables: Json) -> Result {
        self.apply("Create a region, a cluster and a backup bucket", &variables)
            .await?;
        for (title, name, value) in CHANGES {
            variables[name] = value.into();
            self.apply(title, &variables).await?;
        }

        println!("\n── Get credentials without the state");
        let ids = execute(
            self.command().stdout(Stdio::piped()),
            &["output", "-json", "ids"],
        )
        .await?;
        let ids: [(String, String); 3] = serde_json::from_slice(&ids)?;
        for command in ["kubeconfig", "talosconfig"] {
            execute(
                Command::new(cli_config::provider()?).stdout(Stdio::null()),
                &[command, &ids[1].1],
            )
            .await?;
        }

        println!("\n── Import everything into another state");
        let other = tempfile::tempdir_in(&self.folder)?;
        let state = format!(
            "-state={}",
            other.path().join("terraform.tfstate").display()
        );
        for (address, id) in &ids {
            self.terraform(&["import", &state, address, id]).await?;
        }
        self.terraform(&["plan", &state, "-detailed-exitcode"])
            .await
    }

    async fn clean_up(&self) -> Result {
        println!("\n── Destroy everything");
        let variables: Json = serde_json::from_slice(&fs::read(self.folder.join(VARIABLES))?)?;
        let environment = variables["test"]["environment"]
            .as_str()
            .unwrap_or_default();
        if let Err(error) = self.destroy(environment).await {
            return Err(format!(
                "{error}\nResources of `{environment}` may still exist and cost money. Run the \
                 same command again to delete them. If Terraform was killed, first resume with \
                 `TF_CLI_CONFIG_FILE={} {} -chdir={} apply`.",
                self.cli_config.display(),
                self.tool.kind.program(),
                self.folder.display()
            )
            .into());
        }
        println!("The region, the cluster and the bucket of `{environment}` are deleted.");
        Ok(fs::remove_file(self.folder.join(VARIABLES))?)
    }

    async fn destroy(&self, environment: &str) -> Result {
        execute(&mut self.command(), &["destroy", "-auto-approve"]).await?;
        let account = describe_account(&self.region, Some(environment)).await?;
        if account.resources.is_empty() {
            Ok(())
        } else {
            Err(format!("the cloud still has {}.", json!(account.resources)).into())
        }
    }
}
