//! Upgrades of Talos with both APIs.

use proto::talos::common::{ContainerdInstance, ContainerdNamespace};
use proto::talos::machine::lifecycle_service_install_progress::Response;
use sandbox::ledger::{Fault, Injection};
use tokio::sync::oneshot;

use super::*;

const SCHEMATIC: &str = "10e276a06c1f86b182757a962258ac00655d3425e5957f617bdc82f06894e39b";

fn installer(version: &str) -> String {
    format!("factory.talos.dev/aws-installer/{SCHEMATIC}:{version}")
}

fn containerd() -> ContainerdInstance {
    ContainerdInstance {
        namespace: ContainerdNamespace::NsSystem.into(),
        ..ContainerdInstance::default()
    }
}

/// Starts a control-plane node with this version, and waits until it runs.
async fn running_node(octet: u8, talos: &str) -> Cluster {
    let cluster = Cluster::new(octet);
    cluster.start_version(10, cluster.config().as_bytes(), talos);
    cluster.bootstrap(10).await;
    cluster.is(10, "stage: running").await;
    cluster
}

impl Cluster {
    async fn upgrade(&self, image: &str) -> Answer {
        let request = wire::UpgradeRequest {
            image: image.to_owned(),
            ..Default::default()
        };
        self.machine(10, "Upgrade", request.encode_to_vec()).await
    }

    async fn pull(&self, image: &str) -> Answer {
        let request = wire::ImageServicePullRequest {
            containerd: Some(containerd()),
            image_ref: image.to_owned(),
        };
        self.call_for(
            10,
            "/machine.ImageService/Pull",
            request.encode_to_vec(),
            Duration::from_secs(5),
        )
        .await
    }

    async fn install(&self, image: &str, limit: Duration) -> Answer {
        let source = Some(wire::InstallArtifactsSource {
            image_name: image.to_owned(),
        });
        let request = wire::LifecycleServiceUpgradeRequest {
            containerd: Some(containerd()),
            source,
        };
        self.call_for(
            10,
            "/machine.LifecycleService/Upgrade",
            request.encode_to_vec(),
            limit,
        )
        .await
    }

    /// Waits for the second boot, and returns the version that runs.
    async fn version_after_reboot(&self) -> String {
        self.wait_until("another boot", async || self.host.boots(&id(10)) == 2)
            .await;
        self.wait_until_reachable(10).await;
        self.host.talos_version(&id(10)).expect("a node")
    }

    async fn schematic(&self) -> Option<String> {
        let status = self
            .resource(10, "runtime", "ExtensionStatuses.runtime.talos.dev", "1")
            .await?;
        status
            .lines()
            .find_map(|line| line.trim().strip_prefix("version: ").map(str::to_owned))
    }
}

fn exit_code(answer: &Answer) -> Option<i32> {
    let last =
        wire::LifecycleServiceUpgradeResponse::decode(answer.messages.last()?.clone()).ok()?;
    match last.progress?.response? {
        Response::ExitCode(code) => Some(code),
        Response::Message(_) => None,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn the_machine_service_upgrades_and_reboots() {
    let cluster = running_node(170, "v1.11.6").await;
    assert_eq!(
        cluster.schematic().await,
        None,
        "official images of that time have none"
    );
    let unknown = cluster
        .upgrade("ghcr.io/siderolabs/installer:v1.12.0")
        .await;
    assert_eq!(unknown.code, "Unknown");
    assert!(
        unknown
            .message
            .starts_with("error validating installer image"),
        "{}",
        unknown.message
    );

    assert_eq!(cluster.upgrade(&installer("v1.12.0")).await.code, "OK");
    assert_eq!(cluster.version_after_reboot().await, "v1.12.0");
    assert_eq!(cluster.schematic().await.as_deref(), Some(SCHEMATIC));
    // Before v1.13, there is no other API.
    assert_eq!(
        cluster.pull(&installer("v1.13.9")).await.code,
        "Unimplemented"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn a_node_reports_the_upgrade_while_its_installer_runs() {
    let cluster = running_node(177, "v1.12.0").await;
    cluster.ledger.inject(
        Matcher::node("install"),
        Injection::Delay(Duration::from_hours(1)),
        Some(1),
    );
    assert_eq!(cluster.upgrade(&installer("v1.13.9")).await.code, "OK");
    let has_started = async || cluster.ledger.count(&Matcher::node("install")) == 1;
    cluster.wait_until("the installer", has_started).await;
    cluster.is(10, "stage: upgrading").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn a_failed_installer_reboots_into_the_old_version() {
    let cluster = running_node(171, "v1.12.0").await;
    let fault = Fault::Refuse {
        code: "1".to_owned(),
        message: "no GPT partition table".to_owned(),
    };
    cluster
        .ledger
        .inject(Matcher::node("install"), Injection::Fault(fault), Some(1));
    assert_eq!(cluster.upgrade(&installer("v1.13.9")).await.code, "OK");
    assert_eq!(cluster.version_after_reboot().await, "v1.12.0");
    cluster.is(10, "stage: running").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn the_lifecycle_service_installs_for_the_next_boot() {
    let cluster = running_node(172, "v1.13.9").await;
    let image = installer("v1.14.1");
    let limit = TIMEOUT;
    assert_eq!(
        cluster.install(&image, limit).await.code,
        "Internal",
        "the image must be pulled first"
    );
    assert_eq!(
        cluster
            .pull("factory.talos.dev/aws-installer/0123:v1.14.1")
            .await
            .code,
        "NotFound"
    );
    assert_eq!(cluster.pull(&image).await.code, "OK");

    // The installer continues without its client, and no second one starts.
    let (report_start, started) = oneshot::channel();
    let (release, released) = oneshot::channel();
    let hold = |_| async {
        report_start.send(()).unwrap();
        released.await.unwrap();
    };
    let installer = Matcher::node("install");
    cluster.ledger.on_answer(installer, false, hold);
    tokio::select! {
        answer = cluster.install(&image, limit) => panic!("the call ended with {}", answer.code),
        _ = started => {}
    }
    assert_eq!(
        cluster.install(&image, limit).await.code,
        "FailedPrecondition"
    );
    release.send(()).expect("a running installer");
    cluster
        .wait_until("the end of the installer", async || {
            exit_code(&cluster.install(&image, limit).await) == Some(0)
        })
        .await;
    assert_eq!(cluster.host.boots(&id(10)), 1);
    assert_eq!(
        cluster.host.talos_version(&id(10)).as_deref(),
        Some("v1.13.9")
    );

    // As on a VM with systemd-boot, the second run has replaced the entry of the running version.
    assert_eq!(
        cluster.host.fallback_version(&id(10)).as_deref(),
        Some("v1.14.1")
    );
    assert_eq!(cluster.host.images_in_memory(&id(10)), [image].into());

    cluster.reboot(10).await;
    assert_eq!(cluster.version_after_reboot().await, "v1.14.1");
    let with_kexec = Matcher::node("boot").with("kexec", "true");
    assert_eq!(cluster.ledger.count(&with_kexec), 1);
    assert_eq!(cluster.host.violations(), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn an_installer_refuses_nodes_that_are_too_old() {
    let cluster = running_node(173, "v1.13.9").await;
    let image = installer("v1.11.6");
    assert_eq!(cluster.pull(&image).await.code, "OK");
    let answer = cluster.install(&image, Duration::from_secs(5)).await;
    assert_eq!(
        (answer.code.as_str(), exit_code(&answer)),
        ("OK", Some(1)),
        "the exit code has the result"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn a_fault_keeps_a_node_from_coming_back() {
    let cluster = running_node(174, "v1.13.9").await;
    cluster.ledger.inject(
        Matcher::node("boot"),
        Injection::Fault(Fault::ServerError),
        Some(1),
    );
    cluster.reboot(10).await;
    let boot = cluster
        .ledger
        .wait_answered(&Matcher::node("boot"), 1, TIMEOUT)
        .await
        .expect("a reboot");
    assert_eq!(boot[0].outcome, Outcome::Failed("ServerError".to_owned()));
    assert!(
        tokio::net::TcpStream::connect((cluster.address(10), 50_000))
            .await
            .is_err()
    );
}
