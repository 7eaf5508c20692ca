//! `make quickstart`: creates `examples/quickstart` in the sandbox, kills its upgrade, opens its
//! firewall, and shows how the provider handles both.

mod cloud;
mod console;
mod events;
mod firewall;
mod options;
mod progress;
mod provider_log;
mod terraform;

use std::collections::BTreeMap;
use std::process::ExitCode;

use clap::Parser as _;
use sandbox_core::Object;
use sandbox_core::ledger::{Ledger, Matcher, Outcome};
use terraform_driver::workspace::Install;
use terraform_driver::{Tool, Workspace};
use test_support::repository;
use test_support::versions::{PREVIOUS_TALOS, TALOS};

use crate::cloud::Sandbox;
use crate::console::Console;
use crate::options::Options;
use crate::terraform::{Result, Terraform};

const NEXT_STEPS: &str = "\
Install the provider and the Flux plugin, which reuses this build. Then follow the guide:

  on your Docker engine   make install              docs/deploy/getting-started.md
  on DigitalOcean         make install              docs/deploy/cluster-on-digitalocean.md
  on Google Cloud         make install CLOUDS=gcp   docs/deploy/cluster-on-gcp.md
  on AWS                  make install CLOUDS=aws   docs/deploy/using-the-modules.md";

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
        "\n{} and the provider are real. {} and the Talos nodes are simulated on this computer.",
        tool.name(),
        options.cloud.name()
    ));

    console.heading("1. Create a network, a cluster and a backup bucket with one apply");
    console.step("Starting the sandbox...");
    let sandbox = options.cloud.start().await?;
    let workspace = Workspace::new(tool, Install::Mirror, sandbox.env())?;
    workspace.copy_from(&repository().join("examples/quickstart"))?;
    let variables = format!(
        "provider_type = {:?}\ncidr_block    = {:?}\nadmin_cidrs   = [\"127.0.0.0/8\"]\n",
        options.cloud.provider_type(),
        sandbox.vpc_cidr()
    );
    workspace.write("terraform.tfvars", &variables)?;
    let mut terraform = Terraform::new(console, sandbox.ledger(), workspace);
    terraform.edit(TALOS, PREVIOUS_TALOS).await?;
    terraform.init().await?;
    terraform.apply().await?;

    upgrade(console, &mut terraform, sandbox.ledger()).await?;
    repair_drift(console, &mut terraform, &sandbox).await?;
    if options.keep {
        terraform.keep_running().await?;
    } else {
        destroy(console, &mut terraform, &sandbox).await?;
        console.text("\nTo explore the simulated cluster, run `make quickstart KEEP=1`.");
    }
    console.heading("Next: a real cluster");
    console.text(NEXT_STEPS);
    Ok(())
}

async fn upgrade(console: &Console, terraform: &mut Terraform<'_>, ledger: &Ledger) -> Result<()> {
    console.heading("2. Upgrade Talos: the plan lists the nodes that reboot");
    console.command(format!("sed -i s/{PREVIOUS_TALOS}/{TALOS}/ main.tf"));
    terraform.edit(PREVIOUS_TALOS, TALOS).await?;
    terraform.plan().await?;

    console.heading("3. Kill the upgrade halfway");
    let reboot = Matcher::talos("Reboot");
    terraform.apply_until(reboot.clone().after(2)).await?;
    console.step("Killed while the third node reboots. No state was saved.");

    console.heading("4. The next apply finishes it");
    terraform.plan().await?;
    terraform.apply().await?;
    let mut reboots: BTreeMap<String, usize> = BTreeMap::new();
    for call in ledger.calls() {
        if reboot.matches(&call) && !matches!(call.outcome, Outcome::Failed(_)) {
            *reboots.entry(call.service).or_default() += 1;
        }
    }
    if reboots.values().any(|count| *count > 1) {
        return Err(format!("a node has rebooted more than once: {reboots:?}").into());
    }
    console.complete(format!(
        "Each of the {} nodes has rebooted once.",
        reboots.len()
    ));
    Ok(())
}

async fn repair_drift(
    console: &Console,
    terraform: &mut Terraform<'_>,
    sandbox: &Sandbox,
) -> Result<()> {
    console.heading("5. Somebody opens the firewall: the next plan finds it");
    firewall::open(sandbox).await?;
    console.step(format!(
        "Opened etcd's port {} to 0.0.0.0/0, outside of Terraform.",
        firewall::PORT
    ));
    terraform.plan_in_detail().await?;
    console.heading("6. The apply closes it again");
    terraform.apply().await?;
    terraform.plan_without_changes().await
}

async fn destroy(
    console: &Console,
    terraform: &mut Terraform<'_>,
    sandbox: &Sandbox,
) -> Result<()> {
    console.heading("7. Destroy everything");
    let created = sandbox.inventory().await?;
    terraform.destroy().await?;
    let remaining = sandbox.inventory().await?;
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
    Ok(())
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
