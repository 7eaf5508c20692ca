//! Compares the time of a Talos upgrade with its critical path: the reboots that must not happen at
//! the same time. Fails if the provider needs much longer.
//!
//! The nodes are simulated, and reboot as slowly as this program says. Run it with `make bench`,
//! which builds the provider.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "benchmark"
)]

mod cluster;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use sandbox::ledger::{Injection, Matcher};
use sandbox::{Sandbox, SandboxConfig};
use serde_json::Value as Json;
use terraform_driver::workspace::Install;
use terraform_driver::{Tool, Workspace};

use cluster::{CONTROL_PLANE_NODES, MAX_UNAVAILABLE, configuration};
use test_support::versions::{PREVIOUS_TALOS, TALOS};

const WORKERS: usize = 50;
/// The upgrade may take at most this many times as long as the critical path.
const MAX_RATIO: f64 = 1.10;

#[tokio::main]
async fn main() -> ExitCode {
    let sandbox = Sandbox::start(SandboxConfig::default()).await.unwrap();
    let mut workspace =
        Workspace::new(Tool::any().await.unwrap(), Install::Override, sandbox.env()).unwrap();
    workspace.allow(Duration::from_mins(15));
    let configure = |version| {
        workspace
            .write(
                "main.tf",
                &configuration("aws", &sandbox.vpc_cidr().to_string(), WORKERS, version),
            )
            .unwrap();
    };
    configure(PREVIOUS_TALOS);
    workspace.apply().await.unwrap().succeeds();

    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let slow_down = |pool: &str, count| {
        (0..count)
            .map(|index| slow_down(&sandbox, &cluster, pool, index))
            .collect::<Vec<_>>()
    };
    let critical_path = critical_path(
        &slow_down("control-plane", CONTROL_PLANE_NODES),
        &slow_down("general", WORKERS),
    );
    configure(TALOS);
    workspace.plan().await.unwrap().has_changes();
    let started = Instant::now();
    workspace.apply_plan().await.unwrap().succeeds();
    let time = started.elapsed();

    println!(
        "\nUpgrade Talos on {CONTROL_PLANE_NODES} control-plane nodes and {WORKERS} workers, \
         {MAX_UNAVAILABLE} workers at a time"
    );
    println!(
        "  {:<46} {:>8.1} s",
        "reboots on the critical path",
        critical_path.as_secs_f64()
    );
    println!("  {:<46} {:>8.1} s", "terraform apply", time.as_secs_f64());
    let ratio = time.as_secs_f64() / critical_path.as_secs_f64();
    let is_met = ratio <= MAX_RATIO;
    println!(
        "    {ratio:.2} × the critical path (limit: {MAX_RATIO}): {}",
        if is_met { "ok" } else { "FAILED" }
    );
    ExitCode::from(u8::from(!is_met))
}

/// Delays the boots of a node. Returns for how long, which differs between the nodes.
fn slow_down(sandbox: &Sandbox, cluster: &Json, pool: &str, index: usize) -> Duration {
    let time =
        Duration::from_secs(10) + Duration::from_secs(2) * u32::try_from(index * 7 % 5).unwrap();
    let instance = cluster["nodes"][format!("{pool}-{index}")]["instance_id"]
        .as_str()
        .unwrap();
    sandbox.ledger().inject(
        Matcher::node("boot").on(instance),
        Injection::Delay(time),
        None,
    );
    time
}

/// Returns how long the reboots take if each starts as early as it may.
fn critical_path(control_plane: &[Duration], workers: &[Duration]) -> Duration {
    let mut ends = [Duration::ZERO; MAX_UNAVAILABLE];
    for time in workers {
        *ends.iter_mut().min().unwrap() += *time;
    }
    control_plane.iter().sum::<Duration>() + ends.into_iter().max().unwrap()
}
