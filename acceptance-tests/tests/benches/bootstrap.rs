//! Compares the time in which `bootstrap` creates two regions with its critical path: the waits of
//! one region that depend on each other. Fails if the plugin needs much longer.
//!
//! The cloud and the nodes are simulated, and as slow as this program says. It ends before Flux,
//! whose time is that of real pods. Run it with `make bench`, which builds the programs.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "benchmark"
)]
#![allow(dead_code, unused_imports, reason = "it borrows the modules of tests")]

#[path = "../terraform_tree/bootstrap/digitalocean.rs"]
mod digitalocean;
#[path = "../terraform_tree/bootstrap/guide.rs"]
mod guide;
#[path = "../terraform_tree/hashicorp/mod.rs"]
mod hashicorp;
#[path = "../terraform_tree/bootstrap/hosting.rs"]
mod hosting;
#[path = "../terraform_tree/bootstrap/laptop.rs"]
mod laptop;
#[path = "../terraform_tree/bootstrap/live_cluster.rs"]
mod live_cluster;
#[path = "../terraform_tree/bootstrap/product.rs"]
mod product;
#[path = "../terraform_tree/bootstrap/resolver.rs"]
mod resolver;
#[path = "../terraform_tree/bootstrap/running.rs"]
mod running;
#[path = "../terraform_tree/bootstrap/session.rs"]
mod session;
#[path = "../terraform_tree/tree.rs"]
mod tree;
#[path = "../terraform_tree/bootstrap/two_regions.rs"]
mod two_regions;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use sandbox::SandboxConfig;
use sandbox::ledger::{Injection, Matcher, Plane};
use sandbox::nodes::Timing;
use terraform_driver::Tool;

use laptop::Laptop;
use resolver::Resolver;
use two_regions::DOMAIN;

// Our estimates for DigitalOcean.
const REQUEST: Duration = Duration::from_millis(150);
const LOAD_BALANCER: Duration = Duration::from_secs(150);
const IMAGE: Duration = Duration::from_mins(5);
const DROPLET: Duration = Duration::from_mins(1);
/// From the printed name servers until the parent zone has them.
const DELEGATION: Duration = Duration::from_mins(8);
/// `bootstrap` may take at most this many times as long as the critical path.
const MAX_RATIO: f64 = 1.15;

#[tokio::main]
async fn main() -> ExitCode {
    let nodes = Timing::REAL;
    let config = SandboxConfig {
        nodes,
        ..laptop::config()
    };
    let laptop = Laptop::on_digitalocean_with(config, Tool::any().await.unwrap().kind).await;
    let resolver = Resolver::start();
    let bootstrap = laptop.init_two_regions(&resolver).await;
    laptop.sandbox.digitalocean().configure(|it| {
        it.creation_times = &[
            ("load_balancer", LOAD_BALANCER),
            ("image", IMAGE),
            ("droplet", DROPLET),
        ];
        it.max_check_time = Duration::MAX;
    });
    let ledger = laptop.sandbox.ledger();
    ledger.inject(
        Matcher::plane(Plane::Cloud),
        Injection::Delay(REQUEST),
        None,
    );

    let started = Instant::now();
    let mut session = laptop.spawn(&bootstrap);
    let request = format!("NS records of {DOMAIN} to: ");
    session.wait_for(&request).await;
    session.wait_for("\n").await;
    let output = session.output();
    let servers = output
        .split_once(&request)
        .unwrap()
        .1
        .lines()
        .next()
        .unwrap();
    let delegate = async {
        tokio::time::sleep(DELEGATION).await;
        resolver.delegate(&servers.split(' ').collect::<Vec<_>>());
    };
    tokio::join!(session.finish(), delegate).0.succeeds();
    let time = started.elapsed();

    // The kubelet pulls the images of the three static pods in turn.
    let kubernetes = nodes.static_pod + 3 * nodes.pull + nodes.register + nodes.ready;
    let cluster = nodes.boot + nodes.etcd + nodes.health + kubernetes;
    // docs/architecture-decisions/environments.md says why the cluster follows the ingress load
    // balancer, and all Droplets the first.
    let region = LOAD_BALANCER + LOAD_BALANCER.max(IMAGE) + 2 * DROPLET + cluster;
    let critical_path = region.max(DELEGATION);
    println!("\nCreate two regions with six nodes each, and wait for their delegation");
    println!(
        "  {:<46} {:>8.1} s",
        "waits on the critical path",
        critical_path.as_secs_f64()
    );
    println!(
        "  {:<46} {:>8.1} s",
        "flux inferadb bootstrap",
        time.as_secs_f64()
    );
    let ratio = time.div_duration_f64(critical_path);
    let is_met = ratio <= MAX_RATIO;
    println!(
        "    {ratio:.2} × the critical path (limit: {MAX_RATIO}): {}",
        if is_met { "ok" } else { "FAILED" }
    );
    ExitCode::from(u8::from(!is_met))
}
