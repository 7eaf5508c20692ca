//! `make test-cloud`: runs the life cycle of a region in a real account, with the credentials of
//! the shell. Until the user accepts the costs, it only [reads](read_only).

mod output;
mod probes;
mod read_only;
mod redaction;
mod traffic;

use std::error::Error;
use std::fs;
use std::hash::{BuildHasher as _, RandomState};
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{ExitCode, Stdio};
use std::time::Duration;

use clap::Parser;
use clouds::CloudRegion;
use provider_requests::Request;
use provider_requests::account::{DescribeAccount, Footprint, Nodes};
use provider_requests::cluster::Inspect;
use sandbox_core::cli_config;
use serde_json::{Value as Json, json};
use terraform_driver::{Tool, ask_provider};
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, PREVIOUS_TALOS, TALOS};
use tokio::process::Command;

use output::Output;

type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

/// Exists from before the first apply until everything is deleted.
const VARIABLES: &str = "terraform.tfvars.json";
const OUTPUT: &str = "output.log";

/// Title, variable and new value.
const CHANGES: [(&str, &str, &str); 5] = [
    ("Add a worker", "workers", "2"),
    ("Remove a worker", "workers", "1"),
    ("Upgrade Talos", "talos", TALOS),
    ("Upgrade Kubernetes", "kubernetes", KUBERNETES),
    ("Replace the worker", "worker_type", "medium"),
];

/// Read a real cloud account, and plan a region in it. With --account, also create, change, import
/// and destroy the region, which costs money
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
    /// CIDR block that may reach the cluster's APIs. It must have this computer's public address
    #[arg(long, default_value = "")]
    admin_cidr: String,
    /// Folder for the state and the record
    #[arg(long)]
    folder: PathBuf,
    /// How long to wait for an answer through the ingress
    #[arg(long, default_value_t = 600)]
    ingress_seconds: u64,
}

impl Options {
    fn costs(&self, account: &str) -> String {
        format!(
            "The whole test costs money. It runs up to 5 instances and 2 load balancers in \
             `{account}` on {}, possibly for hours.",
            self.cloud
        )
    }

    fn next_step(&self, account: &str) -> String {
        format!(
            "To accept the costs, run `make test-cloud CLOUD={} ADMIN_CIDR=ADDRESS/32 \
             ACCOUNT={account}`, with this computer's public address.",
            self.cloud
        )
    }

    /// Returns the variables of the first apply, for a new environment.
    fn variables(&self, account: &str, control_plane_size: u32) -> Json {
        json!({
            "environment": format!("test-{:06x}", RandomState::new().hash_one(0) >> 40),
            "control_plane": control_plane_size.to_string(),
            "cloud": self.cloud, "account": account, "cidr_block": self.cidr_block, "admin_cidr": self.admin_cidr,
            "talos": PREVIOUS_TALOS, "kubernetes": PREVIOUS_KUBERNETES, "workers": "1", "worker_type": "small",
            "manifest": "pods.yaml",
        })
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    match run(Options::parse()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let _ = writeln!(std::io::stderr(), "error: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn run(options: Options) -> Result {
    let Options { cloud, folder, .. } = &options;
    let region = CloudRegion::named(cloud.parse()?, "nyc1")?;
    let folder = std::path::absolute(folder)?;
    fs::create_dir_all(&folder)?;
    if options.account.is_empty() {
        return read_only::run(&options, region, &folder).await;
    }
    let id = ask_provider(provider()?, region.clone(), DescribeAccount::default())
        .await?
        .id;
    writeln!(std::io::stdout(), "{}", options.costs(&id))?;
    if id != options.account || options.admin_cidr.is_empty() {
        return Err(format!("nothing was created. {}", options.next_step(&id)).into());
    }

    let lock = fs::File::create(folder.join("lock"))?;
    lock.try_lock().map_err(|_| {
        format!(
            "another test is using `{}`. Wait until it ends.",
            folder.display()
        )
    })?;
    let test = Test::new(&options, region, folder).await?;
    if test.folder.join(VARIABLES).exists() {
        test.output
            .line("An earlier run did not clean up. This run only does that.");
        return test.clean_up().await;
    }
    let variables = options.variables(&id, test.control_plane_size().await?);
    let environment = variables["environment"]
        .as_str()
        .unwrap_or_default()
        .to_owned();
    test.set(&variables)?;
    let wrong = test.probe(&environment).await;
    let result = test.steps(variables).await;
    if let Err(error) = &result {
        test.output.line(&format!("The test has failed: {error}"));
        if let Err(error) = test.save_bundle(&environment).await {
            test.output
                .line(&format!("Cannot save the logs of the nodes: {error}"));
        }
    }
    test.clean_up().await?;
    result?;
    if wrong > 0 {
        return Err(format!("{wrong} of the probes failed. Their results are above.").into());
    }
    test.output.line("All steps passed.");
    Ok(())
}

/// A closed terminal must not end it.
fn provider() -> Result<Command> {
    let mut command = Command::new(cli_config::provider()?);
    command.process_group(0);
    Ok(command)
}

struct Test {
    tool: Tool,
    cli_config: PathBuf,
    folder: PathBuf,
    region: CloudRegion,
    output: Output,
    ingress_timeout: Duration,
}

impl Test {
    /// Writes the root module into `folder`.
    async fn new(options: &Options, region: CloudRegion, folder: PathBuf) -> Result<Self> {
        fs::write(folder.join("main.tf"), include_str!("main.tf"))?;
        fs::write(folder.join("pods.yaml"), include_str!("pods.yaml"))?;
        Ok(Self {
            ingress_timeout: Duration::from_secs(options.ingress_seconds),
            tool: Tool::any().await?,
            cli_config: cli_config::linked_dev_overrides(&folder)?,
            output: Output::new(&folder.join(OUTPUT))?,
            folder,
            region,
        })
    }

    async fn ask<R: Request<Target = CloudRegion>>(&self, request: R) -> Result<R::Answer> {
        Ok(ask_provider(provider()?, self.region.clone(), request).await?)
    }

    /// Returns the largest control plane that the quotas allow, beside two workers or beside one
    /// and its replacement.
    async fn control_plane_size(&self) -> Result<u32> {
        let mut problems = Vec::new();
        for size in [3, 1] {
            let nodes = |machine_type: &str, count| Nodes {
                machine_type: machine_type.to_owned(),
                count,
                disk_gib: 50,
            };
            // The quotas include a spare node.
            let footprint = Footprint {
                nodes: vec![nodes("medium", size), nodes("small", 1)],
                ..Footprint::default()
            };
            let request = DescribeAccount {
                footprint,
                ..DescribeAccount::default()
            };
            let account = self.ask(request).await?;
            let low = account.quotas.iter().filter(|quota| quota.is_too_low());
            let missing = account.missing_machine_types.iter();
            let missing = missing.map(|name| format!("no machine type `{name}`"));
            problems = low.map(ToString::to_string).chain(missing).collect();
            if problems.is_empty() {
                self.output
                    .line(&format!("The size of the control plane is {size}."));
                return Ok(size);
            }
        }
        Err(format!(
            "nothing was created. Raise these limits: {}.",
            problems.join("; ")
        )
        .into())
    }

    /// Saves what the cloud and Talos say, before the clean-up deletes it.
    async fn save_bundle(&self, environment: &str) -> Result {
        let id = format!("{environment}/{}/nyc1/test", self.region);
        let inspection = ask_provider(provider()?, id, Inspect { lines: 1000 }).await?;
        let missing = ("missing.txt".to_owned(), inspection.missing.join("\n"));
        let folder = self.folder.join(environment);
        for (name, text) in inspection.files.into_iter().chain([missing]) {
            let file = folder.join(name.replace("..", "_"));
            fs::create_dir_all(file.parent().unwrap_or(&folder))?;
            fs::write(file, text)?;
        }
        self.output.line(&format!(
            "The logs of the nodes are in `{}`.",
            folder.display()
        ));
        Ok(())
    }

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
        if self.output.is_stopped() {
            return Err("the test was interrupted.".into());
        }
        self.output.run(self.command().args(arguments), true).await
    }

    fn set(&self, variables: &Json) -> Result {
        let text = json!({ "test": variables }).to_string();
        Ok(fs::write(self.folder.join(VARIABLES), text)?)
    }

    /// Applies, and fails unless the next plan is empty.
    async fn converge(&self, options: &[&str]) -> Result {
        self.terraform(&[&["apply", "-auto-approve"], options].concat())
            .await?;
        self.terraform(&[&["plan", "-detailed-exitcode"], options].concat())
            .await
    }

    async fn apply(&self, title: &str, variables: &Json) -> Result {
        self.output.line(&format!("\n── {title}"));
        self.set(variables)?;
        self.converge(&[]).await
    }

    async fn read_output(&self, name: &str) -> Result<Json> {
        let mut terraform = self.command();
        let ended = terraform.args(["output", "-json", name]).output().await?;
        Ok(serde_json::from_slice(&ended.stdout)?)
    }

    async fn steps(&self, mut variables: Json) -> Result {
        self.apply("Create a cluster", &variables).await?;
        let ingress: String = serde_json::from_value(self.read_output("ingress").await?)?;
        let send_request = || traffic::check(&ingress, self.ingress_timeout, &self.output);
        send_request().await?;
        for (title, name, value) in CHANGES {
            variables[name] = value.into();
            self.apply(title, &variables).await?;
            send_request().await?;
        }
        // An import does not find patches.
        variables["manifest"] = "".into();
        self.apply("Remove a config patch", &variables).await?;

        self.output.line("\n── Get credentials without the state");
        let ids: [(String, String); 3] = serde_json::from_value(self.read_output("ids").await?)?;
        for command in ["kubeconfig", "talosconfig"] {
            // Its standard output has the credentials.
            let mut provider = provider()?;
            let ended = provider
                .args([command, &ids[1].1])
                .stdin(Stdio::null())
                .output()
                .await?;
            if !ended.status.success() {
                return Err(String::from_utf8_lossy(&ended.stderr).into_owned().into());
            }
        }

        self.output
            .line("\n── Import everything into another state");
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
        self.output.line("\n── Destroy everything");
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
        self.output.line(&format!(
            "The region, the cluster and the bucket of `{environment}` are deleted."
        ));
        Ok(fs::remove_file(self.folder.join(VARIABLES))?)
    }

    async fn destroy(&self, environment: &str) -> Result {
        let mut terraform = self.command();
        self.output
            .run(terraform.args(["destroy", "-auto-approve"]), false)
            .await?;
        self.delete_probes(environment).await?;
        let request = DescribeAccount {
            environment: Some(environment.to_owned()),
            ..DescribeAccount::default()
        };
        let account = self.ask(request).await?;
        if account.resources.is_empty() {
            Ok(())
        } else {
            Err(format!("the cloud still has {}.", json!(account.resources)).into())
        }
    }
}
