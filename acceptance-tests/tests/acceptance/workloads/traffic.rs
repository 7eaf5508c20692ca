//! No request through the ingress fails while nodes reboot or are replaced.

use std::io;
use std::time::Duration;

use acceptance_macros::acceptance;
use sandbox::SandboxConfig;
use terraform_driver::Kind;
use test_support::versions::TALOS;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use crate::harness::cloud::Cloud;
use crate::harness::running::Running;
use crate::harness::world::World;

const PAUSE: Duration = Duration::from_millis(20);

/// Starts a cloud whose health checks take as long as the provider has configured them.
async fn with_real_health_checks() -> World {
    if Cloud::selected() == Cloud::Aws {
        let mut config = SandboxConfig::default();
        config.aws.timing.health_check_interval = Duration::from_secs(10);
        return World::start_with(config).await;
    }
    let world = World::start().await;
    if world.cloud() == Cloud::Gcp {
        world.gcp().configure(|config| {
            config.max_check_time = Duration::MAX;
            config.draining_time = Duration::from_secs(2);
        });
    } else {
        world
            .digitalocean()
            .configure(|config| config.max_check_time = Duration::MAX);
    }
    world
}

/// Simulated nodes respond without waiting for the request.
async fn request(address: &str) -> io::Result<()> {
    let mut stream = TcpStream::connect((address, 80)).await?;
    let mut start = [0; 8];
    timeout(Duration::from_secs(10), stream.read_exact(&mut start)).await??;
    assert_eq!(&start, b"HTTP/1.1");
    Ok(())
}

async fn upgrade_and_replace(kind: Kind) {
    let world = with_real_health_checks().await;
    let mut cluster =
        Running::create_in(world, kind, |it| it.extra = "ingress = true".into()).await;
    cluster.workspace.allow(Duration::from_mins(10));
    cluster
        .workspace
        .set("INFERADB_DIGITALOCEAN_DEREGISTRATION_DELAY", "2");
    let region = cluster
        .workspace
        .attributes("inferadb_region.nyc1")
        .await
        .unwrap();
    let address = region["ingress_address"].as_str().unwrap();
    let first_response = async {
        while request(address).await.is_err() {
            sleep(PAUSE).await;
        }
    };
    timeout(cluster.workspace.limit(), first_response)
        .await
        .unwrap();

    for (change, machine_type) in [("upgrade", "large"), ("replacement", "medium")] {
        cluster.configure(|it| {
            it.talos_version = TALOS.into();
            it.worker_type = machine_type.into();
        });
        let mut answered = 0;
        let clients = async {
            while request(address).await.is_ok() {
                answered += 1;
                sleep(PAUSE).await;
            }
        };
        tokio::select! {
            outcome = cluster.apply() => drop(outcome.succeeds()),
            () = clients => panic!("a request has failed during the {change}"),
        }
        println!("{change}: {answered} requests, and none has failed");
        assert!(answered > 0);
    }
    cluster.plan().await.is_empty_plan();
}

#[acceptance(digitalocean, needs = "root")]
async fn no_request_fails_without_reports_of_health(kind: Kind) {
    upgrade_and_replace(kind).await;
}

#[acceptance(every_cloud, zones, slow, needs = "root")]
async fn no_request_fails(kind: Kind) {
    upgrade_and_replace(kind).await;
}
