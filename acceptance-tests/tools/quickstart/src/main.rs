//! `make quickstart`: creates, scales and destroys `examples/quickstart` with Terraform or OpenTofu
//! in the sandbox.

mod cloud;
mod console;
mod events;
mod options;
mod progress;
mod provider_log;

use std::collections::BTreeMap;
use std::error::Error;
use std::process::ExitCode;

use clap::Parser as _;
use sandbox::{Object, cli_config};
use terraform_driver::workspace::{Install, LIMIT};
use terraform_driver::{Outcome, Tool, Workspace};
use test_support::repository;

use crate::cloud::Cloud;
use crate::console::Console;
use crate::options::Options;
use crate::progress::Progress;

/// Makes Terraform print the provider's log, which contains what the provider waits for.
const LOG: &str = "TF_LOG_PROVIDER";

type Result<T> = std::result::Result<T, Box<dyn Error>>;

#[tokio::main]
async fn main() -> ExitCode {
    let options = Options::parse().with_env(std::env::var("KEEP").ok().as_deref());
    let console = Console::new();
    // Dropping the future stops the sandbox and deletes the working directory.
    let result = tokio::select! {
        biased;
        result = quickstart(&console, &options) => result,
        _ = tokio::signal::ctrl_c() => Err("interrupted: the sandbox was stopped and everything in it deleted".into()),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            console.error(error);
            ExitCode::FAILURE
        }
    }
}

async fn quickstart(console: &Console, options: &Options) -> Result<()> {
    let tool = Tool::any().await?;
    console.text(format!(
        "{} will create a region with a Kubernetes cluster, scale the cluster, and destroy \
         everything again.\n{} and the nodes are simulated on this computer: you need no cloud \
         account.",
        tool.name(),
        options.cloud.name()
    ));

    console.heading("Start the sandbox");
    console.step(match options.cloud {
        Cloud::Aws => "Starting the sandbox (the first start installs moto)...",
        Cloud::DigitalOcean | Cloud::Gcp => "Starting the sandbox...",
    });
    let sandbox = options.cloud.start().await?;
    console.complete(format!(
        "Sandbox ready, with network {}",
        sandbox.vpc_cidr()
    ));

    let mut workspace = Workspace::new(tool, Install::Mirror, sandbox.env())?;
    workspace.copy_from(&repository().join("examples/quickstart"))?;
    let variables = format!(
        "provider_type = {:?}\ncidr_block    = {:?}\n",
        options.cloud.provider_type(),
        sandbox.vpc_cidr()
    );
    workspace.write("terraform.tfvars", &variables)?;
    workspace.set(LOG, "INFO");
    let mut terraform = Terraform {
        console,
        progress: Progress::new(console, sandbox.ledger()),
        workspace,
    };

    console.heading("Install the provider");
    terraform.init().await?;

    console.heading("Create a region, a cluster and a backup bucket");
    terraform.run(&["apply", "-auto-approve", "-json"]).await?;
    terraform.outputs().await?;

    console.heading("Check that nothing is left to change");
    terraform
        .run(&["plan", "-detailed-exitcode", "-json"])
        .await?;

    console.heading("Scale the worker pool from 2 to 3 nodes");
    terraform
        .run(&["apply", "-auto-approve", "-var=worker_count=3", "-json"])
        .await?;
    let created = sandbox.inventory().await?;

    if options.keep {
        return terraform.keep_running().await;
    }

    console.heading("Destroy everything");
    terraform
        .run(&["destroy", "-auto-approve", "-json"])
        .await?;
    let remaining = sandbox.inventory().await?;
    drop(sandbox);
    if !remaining.is_empty() {
        return Err(format!(
            "{} cloud resources were not deleted: {}",
            remaining.len(),
            summary(&remaining)
        )
        .into());
    }
    console.complete(format!(
        "All {} cloud resources are deleted: {}",
        created.len(),
        summary(&created)
    ));

    console.heading("Next steps");
    console.text("  make quickstart KEEP=1   Keep the region running and explore it");
    console.text("  make sandbox             Run your own configuration in the simulated clouds");
    Ok(())
}

/// Runs commands in the quickstart's working directory and shows their progress.
struct Terraform<'a> {
    console: &'a Console,
    progress: Progress<'a>,
    workspace: Workspace,
}

impl Terraform<'_> {
    fn program(&self) -> &'static str {
        self.workspace.tool().kind.program()
    }

    async fn init(&self) -> Result<()> {
        self.console.command(format!("{} init", self.program()));
        let outcome = check(self.workspace.run(&["init", "-no-color"]).await?)?;
        let installed = outcome
            .stdout
            .lines()
            .find(|line| line.contains("Installed "));
        self.console.complete(
            installed
                .unwrap_or("Installed the provider")
                .trim_start_matches("- "),
        );
        Ok(())
    }

    async fn run(&mut self, arguments: &[&str]) -> Result<()> {
        let shown: Vec<&str> = arguments
            .iter()
            .copied()
            .filter(|argument| *argument != "-json")
            .collect();
        self.console
            .command(format!("{} {}", self.program(), shown.join(" ")));
        let mut run = self.workspace.start(arguments)?;
        self.progress.follow(&mut run).await;
        check(run.finish(LIMIT).await?).map(drop)
    }

    async fn outputs(&self) -> Result<()> {
        self.console.text("");
        self.console.command(format!("{} output", self.program()));
        let outcome = check(self.workspace.run(&["output", "-no-color"]).await?)?;
        self.console.text(outcome.stdout.trim_end());
        Ok(())
    }

    /// Waits for Ctrl-C, after instructions for another terminal.
    async fn keep_running(mut self) -> Result<()> {
        self.workspace.unset(LOG);
        let cluster = self.workspace.output("cluster_id").await?;
        let provider = cli_config::provider()?;
        // Later commands must not scale the pool back.
        self.workspace
            .write("workers.auto.tfvars", "worker_count = 3\n")?;
        // It may not be on the `PATH` of the other terminal.
        let program = self.workspace.tool().program.display();
        self.console.heading(
            "The region is running. To explore it, run these commands in another terminal:",
        );
        self.console
            .text(format!("\n  cd {}", self.workspace.path().display()));
        for (name, value) in self.workspace.exports() {
            self.console.text(format!("  export {name}='{value}'"));
        }
        self.console.text(format!("\n  {program} show"));
        for (config, command) in [
            ("kubeconfig", "kubectl --kubeconfig kubeconfig get nodes"),
            ("talosconfig", "talosctl --talosconfig talosconfig version"),
        ] {
            self.console.text(format!(
                "\n  {} {config} {cluster} --output {config}\n  {command}",
                provider.display()
            ));
        }
        self.console.text(format!("\n  {program} destroy"));
        self.console
            .heading("Press Ctrl-C to stop the sandbox. This deletes everything in it.");
        tokio::signal::ctrl_c().await?;
        Ok(())
    }
}

/// Returns an error for a failed command. `plan -detailed-exitcode` exits with 2 if there are
/// changes.
fn check(outcome: Outcome) -> Result<Outcome> {
    match outcome.code {
        Some(0) => Ok(outcome),
        Some(2) => Err(format!("the plan has changes:\n{}", outcome.report()).into()),
        _ => Err(outcome.report().into()),
    }
}

/// Counts resources by kind: `1 internet gateway, 3 subnets`.
fn summary(resources: &[Object]) -> String {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for resource in resources {
        *counts.entry(&resource.kind).or_default() += 1;
    }
    let counts = counts.into_iter().map(|(kind, count)| {
        let noun = match (
            count,
            kind.strip_suffix('y')
                .filter(|stem| !stem.ends_with(['a', 'e'])),
        ) {
            (1, _) => kind.to_owned(),
            (_, Some(stem)) => format!("{stem}ies"),
            _ if kind.ends_with('s') => format!("{kind}es"),
            _ => format!("{kind}s"),
        };
        format!("{count} {}", noun.replace('-', " "))
    });
    counts.collect::<Vec<_>>().join(", ")
}
