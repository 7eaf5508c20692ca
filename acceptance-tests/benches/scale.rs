//! Compares the provider's CPU time for a cluster with that for a tenth of its workers. Fails if it
//! grows faster than the cluster, or if the provider needs too much memory.
//!
//! Run it with `make bench`, which builds the provider. `WORKERS` sets the larger size.

#![allow(clippy::unwrap_used, clippy::print_stdout, reason = "benchmark")]

use std::collections::BTreeMap;
use std::fs;
use std::process::ExitCode;
use std::time::Duration;

use acceptance_tests::terraform::process::provider_of;
use acceptance_tests::terraform::workspace::Install;
use acceptance_tests::terraform::{Tool, Workspace};
use sandbox::cli_config::ADDRESS;
use sandbox::digitalocean::{Config, Sandbox};

const WORKERS: u32 = 500;
const MAX_RATIO: f64 = 12.0;
const MAX_MEGABYTES: u32 = 200;
/// The unit of the CPU times in `/proc`.
const TICK: Duration = Duration::from_millis(10);

#[derive(Clone, Copy)]
struct Usage {
    cpu: Duration,
    megabytes: u32,
}

#[tokio::main]
async fn main() -> ExitCode {
    let workers = std::env::var("WORKERS").map_or(WORKERS, |text| text.parse().unwrap());
    let small = plan_and_upgrade(workers / 10).await;
    let large = plan_and_upgrade(workers).await;
    println!(
        "\nCPU time of the provider for {} and {workers} workers",
        workers / 10
    );
    let mut are_met = true;
    for ((name, small), large) in ["plan", "upgrade of Talos"]
        .into_iter()
        .zip(small)
        .zip(large)
    {
        let ratio = large.cpu.div_duration_f64(small.cpu);
        let is_met = ratio <= MAX_RATIO && large.megabytes <= MAX_MEGABYTES;
        println!("  {name:<35} {:>10.2?} {:>10.2?}", small.cpu, large.cpu);
        println!(
            "    {ratio:.1} × (limit: {MAX_RATIO}) in {} MB (limit: {MAX_MEGABYTES}): {}",
            large.megabytes,
            if is_met { "ok" } else { "FAILED" }
        );
        are_met &= is_met;
    }
    ExitCode::from(u8::from(!are_met))
}

async fn plan_and_upgrade(workers: u32) -> [Usage; 2] {
    let sandbox = Sandbox::start(Config::default()).await.unwrap();
    let mut workspace =
        Workspace::new(Tool::any().await.unwrap(), Install::Override, sandbox.env()).unwrap();
    workspace.allow(Duration::from_hours(1));
    let network = sandbox.vpc_cidr().to_string();
    workspace
        .write("main.tf", &configuration(&network, workers, "v1.13.9"))
        .unwrap();
    workspace.apply().await.unwrap().succeeds();
    workspace
        .write("main.tf", &configuration(&network, workers, "v1.14.1"))
        .unwrap();
    [
        measure(&workspace, &["plan", "-json", "-out=plan"]).await,
        measure(&workspace, &["apply", "-json", "plan"]).await,
    ]
}

/// Runs Terraform, and adds up what the processes of the provider use.
async fn measure(workspace: &Workspace, arguments: &[&str]) -> Usage {
    let run = workspace.start(arguments).unwrap();
    let terraform = run.process();
    let mut finished = Box::pin(run.finish(workspace.limit()));
    let mut providers = BTreeMap::new();
    let mut current = None;
    loop {
        if let Ok(outcome) = tokio::time::timeout(TICK, &mut finished).await {
            outcome.unwrap().succeeds();
            return Usage {
                cpu: providers.values().map(|usage: &Usage| usage.cpu).sum(),
                megabytes: providers
                    .values()
                    .map(|usage| usage.megabytes)
                    .max()
                    .unwrap(),
            };
        }
        let sample = current
            .or_else(|| provider_of(terraform))
            .and_then(|process| Some((process, usage(process)?)));
        current = sample.map(|(process, _)| process);
        providers.extend(sample);
    }
}

/// Returns `None` if the process has ended. proc(5) describes the files.
fn usage(process: u32) -> Option<Usage> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    let user_and_system = stat.rsplit_once(')')?.1.split_whitespace().skip(11).take(2);
    let ticks: u32 = user_and_system
        .map(|text| text.parse::<u32>().unwrap())
        .sum();
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let peak = status.split_once("VmHWM:")?.1.split_whitespace().next()?;
    Some(Usage {
        cpu: TICK * ticks,
        megabytes: peak.parse::<u32>().ok()?.div_ceil(1024),
    })
}

fn configuration(cidr_block: &str, workers: u32, talos_version: &str) -> String {
    format!(
        r#"
terraform {{
  required_providers {{
    inferadb = {{ source = "{ADDRESS}" }}
  }}
}}

provider "inferadb" {{
  environment = "test"
}}

resource "inferadb_region" "nyc1" {{
  name          = "nyc1"
  provider_type = "digitalocean"
  cidr_block    = "{cidr_block}"
}}

resource "inferadb_cluster" "demo" {{
  name               = "demo"
  region_id          = inferadb_region.nyc1.id
  talos_version      = "{talos_version}"
  kubernetes_version = "1.35.4"
  pod_cidr           = "10.240.0.0/14"

  control_plane {{
    count        = 3
    machine_type = "medium"
  }}

  worker_pool {{
    name            = "general"
    count           = {workers}
    machine_type    = "large"
    max_unavailable = 5
  }}
}}
"#
    )
}
