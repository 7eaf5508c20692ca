//! Reboots, disks, power failures and etcd membership of simulated nodes. Recordings of containers
//! do not cover them.

mod etcd;
mod snapshots;
mod upgrades;

use std::collections::BTreeMap;
use std::io::Write as _;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use prost::Message;
use proto::cosi::resource as cosi;
use proto::talos::machine::apply_configuration_request::Mode;
use proto::talos::machine::{self as wire, ApplyConfigurationRequest};
use sandbox::instance_host::{Instance, InstanceHost, Platform, UserData};
use sandbox::ledger::{Audit, Ledger, Matcher, Outcome, Plane};
use sandbox::nodes::{NodeHost, Timing};

use crate::talos_client::{self, Answer, Credentials, Secrets};

const TIMEOUT: Duration = Duration::from_secs(30);
const CONFIG: &str = "\
version: v1alpha1
machine:
    type: controlplane
    token: abcdef.0123456789abcdef
    ca:
        crt: TALOS
        key: REDACTED
    kubelet:
        image: ghcr.io/siderolabs/kubelet:v1.35.4
cluster:
    clusterName: life
    controlPlane:
        endpoint: https://127.160.0.10:6443
    ca:
        crt: KUBERNETES
        key: REDACTED
";

/// Nodes of a cluster with addresses `127.OCTET.0.NUMBER`.
struct Cluster {
    host: NodeHost,
    ledger: Ledger,
    _audit: Audit,
    secrets: Secrets,
    octet: u8,
}

fn id(number: u8) -> String {
    format!("i-{number}")
}

impl Cluster {
    fn new(octet: u8) -> Self {
        Self::with(octet, &Timing::default())
    }

    fn with(octet: u8, timing: &Timing) -> Self {
        let ledger = Ledger::new();
        Self {
            host: NodeHost::new(ledger.clone(), *timing),
            _audit: ledger.audit(),
            ledger,
            secrets: Secrets::new(CONFIG),
            octet,
        }
    }

    fn address(&self, number: u8) -> Ipv4Addr {
        Ipv4Addr::new(127, self.octet, 0, number)
    }

    fn config(&self) -> String {
        self.secrets.fill(CONFIG)
    }

    fn worker_config(&self) -> String {
        let mut lines: Vec<String> = self.config().lines().map(str::to_owned).collect();
        lines.retain(|line| !line.trim_start().starts_with("key: "));
        lines.join("\n").replace("controlplane\n", "worker\n")
    }

    fn start(&self, number: u8, user_data: &[u8]) {
        self.start_version(number, user_data, "v1.13.9");
    }

    fn start_version(&self, number: u8, user_data: &[u8], talos: &str) {
        self.host.started(Instance {
            platform: Platform::Aws,
            instance_id: id(number),
            private_ip: self.address(number),
            public_ip: None,
            private_dns_name: format!("node-{number}.ec2.internal"),
            user_data: UserData::new(user_data),
            image_id: String::new(),
            image_name: format!("talos-{talos}-us-east-1-amd64"),
            talos_version: Some(talos.to_owned()),
            schematic: None,
            region: "us-east-1".to_owned(),
            zone: "us-east-1a".to_owned(),
            instance_type: "m6i.large".to_owned(),
            spot: false,
            metadata_hop_limit: 1,
            instance_profile: None,
            tags: BTreeMap::new(),
        });
    }

    async fn call_for(&self, number: u8, path: &str, message: Vec<u8>, limit: Duration) -> Answer {
        let address = SocketAddr::from((self.address(number), 50_000));
        talos_client::call(
            address,
            &self.secrets,
            &Credentials::admin(),
            path,
            &[],
            message.into(),
            limit,
        )
        .await
    }

    async fn machine(&self, number: u8, method: &str, message: Vec<u8>) -> Answer {
        self.call_for(
            number,
            &format!("/machine.MachineService/{method}"),
            message,
            Duration::from_secs(5),
        )
        .await
    }

    /// On a busy machine, the node can be down before its answer is sent. The ledger still has it.
    async fn reboot(&self, number: u8) {
        let before = self.ledger.newest();
        self.machine(number, "Reboot", Vec::new()).await;
        let calls = self.ledger.calls_after(before);
        let reboot = Matcher::talos("Reboot");
        let call = calls.iter().find(|call| reboot.matches(call));
        assert_eq!(call.map(|call| &call.outcome), Some(&Outcome::Ok));
    }

    async fn apply(&self, number: u8, config: &str, mode: Mode) -> (String, Option<Mode>) {
        let request = ApplyConfigurationRequest {
            data: config.as_bytes().to_vec(),
            mode: mode.into(),
            ..Default::default()
        };
        let answer = self
            .machine(number, "ApplyConfiguration", request.encode_to_vec())
            .await;
        let response = answer
            .messages
            .first()
            .and_then(|message| wire::ApplyConfigurationResponse::decode(message.clone()).ok());
        (
            answer.code,
            response.and_then(|response| {
                response
                    .messages
                    .first()
                    .map(wire::ApplyConfiguration::mode)
            }),
        )
    }

    async fn resource(
        &self,
        number: u8,
        namespace: &str,
        kind: &str,
        name: &str,
    ) -> Option<String> {
        let request = cosi::GetRequest {
            namespace: namespace.to_owned(),
            r#type: kind.to_owned(),
            id: name.to_owned(),
            options: None,
        };
        let limit = Duration::from_secs(5);
        let answer = self
            .call_for(
                number,
                "/cosi.resource.State/Get",
                request.encode_to_vec(),
                limit,
            )
            .await;
        Some(
            cosi::GetResponse::decode(answer.messages.first()?.clone())
                .ok()?
                .resource?
                .spec?
                .yaml_spec,
        )
    }

    async fn running_config(&self, number: u8) -> Option<String> {
        self.resource(
            number,
            "config",
            "MachineConfigs.config.talos.dev",
            "v1alpha1",
        )
        .await
    }

    async fn wait_until(&self, what: &str, mut condition: impl AsyncFnMut() -> bool) {
        let waiting = async {
            while !condition().await {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(TIMEOUT, waiting)
            .await
            .unwrap_or_else(|_| panic!("timed out waiting for {what}"));
    }

    async fn wait_until_reachable(&self, number: u8) {
        self.wait_until("the API", async || {
            self.machine(number, "Version", Vec::new()).await.code == "OK"
        })
        .await;
    }

    async fn bootstrap(&self, number: u8) {
        self.wait_until_reachable(number).await;
        self.wait_until("a bootstrap", async || {
            self.machine(number, "Bootstrap", Vec::new()).await.code == "OK"
        })
        .await;
    }

    async fn is(&self, number: u8, part: &str) {
        self.wait_until(part, async || {
            let status = self
                .resource(
                    number,
                    "runtime",
                    "MachineStatuses.runtime.talos.dev",
                    "machine",
                )
                .await;
            status.is_some_and(|status| status.contains(part))
        })
        .await;
    }

    /// Returns the names of etcd's members, whether they are learners, and their IDs.
    async fn members(&self, number: u8) -> Vec<(String, bool, u64)> {
        let request = wire::EtcdMemberListRequest { query_local: true }.encode_to_vec();
        let path = "/machine.MachineService/EtcdMemberList";
        let mut response = None;
        self.wait_until("etcd's members", async || {
            // A call from before the start of etcd never ends, so the next attempt replaces it.
            let limit = Duration::from_millis(300);
            let answer = self.call_for(number, path, request.clone(), limit).await;
            let message = answer.messages.first().cloned();
            response = message.and_then(|it| wire::EtcdMemberListResponse::decode(it).ok());
            response.is_some()
        })
        .await;
        let members = response
            .into_iter()
            .flat_map(|response| response.messages)
            .flat_map(|message| message.members);
        let mut members: Vec<_> = members
            .map(|member| (member.hostname, member.is_learner, member.id))
            .collect();
        members.sort();
        members
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn a_reboot_changes_the_boot_id_and_connections_hang() {
    let cluster = Cluster::new(160);
    cluster.start(10, cluster.config().as_bytes());
    cluster.wait_until_reachable(10).await;
    let before = cluster.host.boot_id(&id(10)).expect("a boot");
    let request = cosi::WatchRequest {
        namespace: "etcd".to_owned(),
        r#type: "EtcdMembers.etcd.talos.dev".to_owned(),
        ..Default::default()
    };
    let watching = async {
        let limit = Duration::from_secs(5);
        cluster
            .call_for(
                10,
                "/cosi.resource.State/Watch",
                request.encode_to_vec(),
                limit,
            )
            .await
    };
    let rebooting = async {
        let watch = Matcher::talos("Watch");
        let answered = cluster.ledger.wait_answered(&watch, 1, TIMEOUT).await;
        answered.expect("a watch");
        cluster.reboot(10).await;
        cluster
            .wait_until("another boot", async || cluster.host.boots(&id(10)) == 2)
            .await;
        cluster.wait_until_reachable(10).await;
    };
    let (watched, ()) = tokio::join!(watching, rebooting);
    // The connection neither ended nor failed.
    assert_eq!(
        (watched.code.as_str(), watched.messages.len()),
        ("DeadlineExceeded", 1)
    );
    assert_ne!(cluster.host.boot_id(&id(10)), Some(before));
}

#[tokio::test]
#[ignore = "needs machinery"]
async fn a_node_sends_a_slow_answer_to_its_first_config_before_it_reboots() {
    let cluster = Cluster::new(159);
    cluster.start(10, b"");
    cluster.host.wait_for_maintenance_mode(&id(10)).await;
    let slow = |_| tokio::time::sleep(Timing::default().down * 20);
    let apply = Matcher::talos("ApplyConfiguration");
    cluster.ledger.on_answer(apply, false, slow);
    let request = ApplyConfigurationRequest {
        data: cluster.config().into_bytes(),
        ..Default::default()
    };
    let answer = talos_client::call(
        SocketAddr::from((cluster.address(10), 50_000)),
        &cluster.secrets,
        &Credentials::insecure(),
        "/machine.MachineService/ApplyConfiguration",
        &[],
        request.encode_to_vec().into(),
        TIMEOUT,
    )
    .await;
    assert_eq!(answer.code, "OK", "{}", answer.message);
    cluster.wait_until_reachable(10).await;
    assert_eq!(cluster.host.boots(&id(10)), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn later_boots_use_the_config_on_the_disk() {
    let cluster = Cluster::new(161);
    let mut packer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    packer.write_all(cluster.config().as_bytes()).expect("gzip");
    cluster.start(10, &packer.finish().expect("gzip"));
    cluster.wait_until_reachable(10).await;
    let staged = cluster.config().replace(
        "    kubelet:",
        "    nodeLabels:\n        example.org/staged: \"1\"\n    kubelet:",
    );
    assert_eq!(
        cluster.apply(10, &staged, Mode::Staged).await,
        ("OK".to_owned(), Some(Mode::Staged))
    );
    assert!(
        !cluster
            .running_config(10)
            .await
            .expect("a config")
            .contains("example.org/staged")
    );
    cluster.host.power_cycle(&id(10));
    cluster.wait_until_reachable(10).await;
    assert!(
        cluster
            .running_config(10)
            .await
            .expect("a config")
            .contains("example.org/staged")
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn rejects_changes_that_require_a_reboot_in_no_reboot_mode() {
    let cluster = Cluster::new(162);
    cluster.start(10, cluster.config().as_bytes());
    cluster.wait_until_reachable(10).await;
    let changed = cluster
        .config()
        .replace("    kubelet:", "    env:\n        A: b\n    kubelet:");
    assert_eq!(
        cluster.apply(10, &changed, Mode::NoReboot).await.0,
        "InvalidArgument"
    );
    assert_eq!(cluster.host.boots(&id(10)), 1);
    assert_eq!(
        cluster.apply(10, &changed, Mode::Auto).await,
        ("OK".to_owned(), Some(Mode::Reboot))
    );
    cluster
        .wait_until("another boot", async || cluster.host.boots(&id(10)) == 2)
        .await;
    cluster.wait_until_reachable(10).await;
    assert!(
        cluster
            .running_config(10)
            .await
            .expect("a config")
            .contains("A: b")
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn a_worker_has_no_api_before_a_control_plane_node_signs_its_certificate() {
    let cluster = Cluster::new(163);
    cluster.start(20, cluster.worker_config().as_bytes());
    // A node that starts later has failed by now, so this one has got as far as it can.
    cluster.start(21, b"hello");
    cluster
        .wait_until("the failure", async || {
            !cluster.host.boot_failures().is_empty()
        })
        .await;
    assert!(
        tokio::net::TcpStream::connect((cluster.address(20), 50_000))
            .await
            .is_err()
    );
    cluster.start(10, cluster.config().as_bytes());
    cluster.wait_until_reachable(20).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn a_call_with_a_lost_response_takes_effect() {
    let cluster = Cluster::new(164);
    cluster.start(10, cluster.config().as_bytes());
    cluster.wait_until_reachable(10).await;
    cluster.is(10, "etcd not running").await;
    cluster
        .ledger
        .on_answer(Matcher::talos("Bootstrap"), true, |_| async {});
    cluster
        .wait_until("a call whose answer is lost", async || {
            let _ = cluster.machine(10, "Bootstrap", Vec::new()).await;
            cluster
                .ledger
                .calls()
                .iter()
                .any(|call| call.outcome == Outcome::Lost)
        })
        .await;
    cluster
        .wait_until("etcd", async || {
            cluster.machine(10, "Bootstrap", Vec::new()).await.code == "AlreadyExists"
        })
        .await;
    let lost = cluster
        .ledger
        .calls()
        .into_iter()
        .find(|call| call.outcome == Outcome::Lost)
        .expect("the call");
    assert_eq!((lost.plane, lost.service.as_str()), (Plane::Talos, "i-10"));
    assert_eq!(cluster.host.violations(), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn terminating_an_instance_releases_its_addresses() {
    let cluster = Cluster::new(167);
    cluster.start(10, cluster.config().as_bytes());
    cluster.wait_until_reachable(10).await;
    cluster.host.terminated(&id(10)).await;
    let listener = tokio::net::TcpListener::bind((cluster.address(10), 50_000)).await;
    assert!(listener.is_ok(), "{listener:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs machinery"]
async fn try_mode_restores_the_previous_config() {
    let cluster = Cluster::new(168);
    cluster.start(10, cluster.config().as_bytes());
    cluster.wait_until_reachable(10).await;
    let tried = cluster.config().replace(
        "    kubelet:",
        "    nodeLabels:\n        example.org/try: \"1\"\n    kubelet:",
    );
    let request = ApplyConfigurationRequest {
        data: tried.into_bytes(),
        mode: Mode::Try.into(),
        try_mode_timeout: Some(prost_types::Duration {
            seconds: 1,
            nanos: 0,
        }),
        ..Default::default()
    };
    assert_eq!(
        cluster
            .machine(10, "ApplyConfiguration", request.encode_to_vec())
            .await
            .code,
        "OK"
    );
    assert!(
        cluster
            .running_config(10)
            .await
            .expect("a config")
            .contains("example.org/try")
    );
    cluster
        .wait_until("the old config", async || {
            cluster
                .running_config(10)
                .await
                .is_some_and(|config| !config.contains("example.org/try"))
        })
        .await;
}
