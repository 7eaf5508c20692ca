//! Compares the provider's CPU time for a cluster with that for a tenth of its workers. Fails if it
//! grows faster than the cluster, or if the provider needs too much memory.
//!
//! Run it with `make bench`, which builds the provider. `WORKERS` sets the larger size.

#![allow(clippy::unwrap_used, clippy::print_stdout, reason = "benchmark")]

mod cluster;

use std::collections::BTreeMap;
use std::fs;
use std::process::ExitCode;
use std::time::Duration;

use sandbox::digitalocean::{Config, Sandbox};
use terraform_driver::process::provider_of;
use terraform_driver::workspace::Install;
use terraform_driver::{Tool, Workspace};
use test_support::versions::{PREVIOUS_TALOS, TALOS};

const WORKERS: usize = 500;
/// A run with the small cluster takes about one CPU second, and varies by a quarter. So the
/// benchmark takes the mean of several runs.
const SMALL_RUNS: u32 = 4;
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
    // Half of the small runs follow the large run, because the speed of a machine drifts.
    let mut small = [Duration::ZERO; 2];
    add_small_runs(&mut small, workers / 10).await;
    let large = plan_and_upgrade(workers).await;
    add_small_runs(&mut small, workers / 10).await;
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
        let ratio = large.cpu.div_duration_f64(small);
        let is_met = ratio <= MAX_RATIO && large.megabytes <= MAX_MEGABYTES;
        println!("  {name:<35} {small:>10.2?} {:>10.2?}", large.cpu);
        println!(
            "    {ratio:.1} × (limit: {MAX_RATIO}) in {} MB (limit: {MAX_MEGABYTES}): {}",
            large.megabytes,
            if is_met { "ok" } else { "FAILED" }
        );
        are_met &= is_met;
    }
    ExitCode::from(u8::from(!are_met))
}

/// Makes half of the small runs, and adds their shares to the mean CPU times.
async fn add_small_runs(means: &mut [Duration; 2], workers: usize) {
    for _ in 0..SMALL_RUNS / 2 {
        for (mean, usage) in means.iter_mut().zip(plan_and_upgrade(workers).await) {
            *mean += usage.cpu / SMALL_RUNS;
        }
    }
}

async fn plan_and_upgrade(workers: usize) -> [Usage; 2] {
    let sandbox = Sandbox::start(Config::default()).await.unwrap();
    let mut workspace =
        Workspace::new(Tool::any().await.unwrap(), Install::Override, sandbox.env()).unwrap();
    workspace.allow(Duration::from_hours(1));
    let network = sandbox.vpc_cidr().to_string();
    let configure = |version| {
        let text = cluster::configuration("digitalocean", &network, workers, version);
        workspace.write("main.tf", &text).unwrap();
    };
    configure(PREVIOUS_TALOS);
    workspace.apply().await.unwrap().succeeds();
    configure(TALOS);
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
