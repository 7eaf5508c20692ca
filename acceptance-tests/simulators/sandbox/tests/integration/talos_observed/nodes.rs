//! Simulated nodes with the names and numbers of the recorded ones.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use proto::{cosi::resource as cosi, talos::common, talos::machine};
use sandbox::instance_host::{Instance, InstanceHost, Platform, UserData};
use sandbox::ledger::Ledger;
use sandbox::nodes::{HardDisk, Hardware, Machine, NodeHost, Timing};
use serde_json::Value;

use super::recording::Recordings;
use crate::talos_client::{self, Answer, Credentials, Secrets};

/// Timeout for calls and state changes. It only ends a failure, and allows for a busy machine.
pub(crate) const TIMEOUT: Duration = Duration::from_mins(1);
/// Interval between checks.
const INTERVAL: Duration = Duration::from_millis(10);

pub(crate) struct Nodes {
    host: NodeHost,
    talos: String,
    secrets: Secrets,
    octet: u8,
    addresses: BTreeMap<String, Ipv4Addr>,
    configs: BTreeMap<String, String>,
    /// The snapshot of etcd that replaces the one in recorded uploads.
    pub(crate) snapshot: Vec<u8>,
}

fn instance(name: &str, talos: &str, address: Ipv4Addr, user_data: &str) -> Instance {
    Instance {
        platform: Platform::Aws,
        instance_id: format!("i-{name}"),
        private_ip: address,
        public_ip: None,
        private_dns_name: name.to_owned(),
        user_data: UserData::new(user_data.as_bytes()),
        image_id: String::new(),
        image_name: String::new(),
        talos_version: Some(talos.to_owned()),
        schematic: None,
        region: "us-east-1".to_owned(),
        zone: "us-east-1a".to_owned(),
        instance_type: "m6i.large".to_owned(),
        spot: false,
        metadata_hop_limit: 1,
        instance_profile: None,
        tags: BTreeMap::new(),
    }
}

impl Nodes {
    /// Starts nodes like [`Nodes::start`], with more time between the steps of a boot.
    pub(crate) async fn start_slowly(
        octet: u8,
        recordings: &Recordings,
        expected: &[(&str, u8, &str)],
    ) -> Self {
        let mut nodes = Self::none(octet, recordings);
        nodes.host = NodeHost::new(
            Ledger::new(),
            Timing {
                etcd: Duration::from_secs(2),
                ..Timing::REAL.scaled(0.05)
            },
        );
        for (name, number, kind) in expected {
            nodes.add(name, *number, &recordings.base_config(kind));
        }
        tokio::task::yield_now().await;
        nodes
    }

    /// Starts nodes. Each has a name, the last number of its recorded address, and a recorded
    /// config as user data.
    pub(crate) async fn start(
        octet: u8,
        recordings: &Recordings,
        expected: &[(&str, u8, &str)],
    ) -> Self {
        let mut nodes = Self::none(octet, recordings);
        for (name, number, kind) in expected {
            let text = if kind.is_empty() {
                String::new()
            } else {
                recordings.base_config(kind)
            };
            nodes.add(name, *number, &text);
        }
        tokio::task::yield_now().await;
        nodes
    }

    /// Starts a node with this user data.
    pub(crate) async fn start_with(
        octet: u8,
        recordings: &Recordings,
        name: &str,
        number: u8,
        user_data: String,
    ) -> Self {
        let mut nodes = Self::none(octet, recordings);
        nodes.add(name, number, &user_data);
        tokio::task::yield_now().await;
        nodes
    }

    fn none(octet: u8, recordings: &Recordings) -> Self {
        let host = NodeHost::new(Ledger::new(), Timing::default());
        let mut configs = BTreeMap::new();
        for topic in recordings.topics() {
            for step in recordings
                .topic(&topic)
                .iter()
                .flat_map(|scenario| &scenario.calls)
            {
                let data = &step.request["data"];
                if let (Some(sha256), None) = (data["sha256"].as_str(), data["text"].as_str()) {
                    configs.insert(sha256.to_owned(), recordings.config(sha256));
                }
            }
        }
        Self {
            host,
            talos: recordings.version.clone(),
            secrets: Secrets::new(&recordings.base_config("controlplane")),
            octet,
            addresses: BTreeMap::new(),
            configs,
            snapshot: Vec::new(),
        }
    }

    pub(crate) fn add(&mut self, name: &str, number: u8, user_data: &str) {
        let address = Ipv4Addr::new(127, self.octet, 0, number);
        self.addresses.insert(name.to_owned(), address);
        let config = self.own_config(name, user_data);
        self.host
            .started(instance(name, &self.talos, address, &config));
    }

    /// Boots a machine with these disks into maintenance mode.
    pub(crate) fn add_machine(&mut self, name: &str, number: u8, disks: Vec<HardDisk>) {
        let address = Ipv4Addr::new(127, self.octet, 0, number);
        self.addresses.insert(name.to_owned(), address);
        self.host.add_machine(Machine {
            name: format!("i-{name}"),
            address,
            hardware: Hardware {
                uuid: format!("4c4c4544-0000-4000-8000-{number:012}"),
                disks,
            },
            talos: self.talos.clone(),
            schematic: None,
            config: None,
        });
    }

    pub(crate) async fn wait_for_maintenance_mode(&self, name: &str) {
        self.host
            .wait_for_maintenance_mode(&format!("i-{name}"))
            .await;
    }

    /// Returns a recorded config with a node's name, and the simulated addresses and CAs.
    pub(crate) fn own_config(&self, name: &str, recorded: &str) -> String {
        self.secrets
            .fill(&self.to_simulated(recorded).replace("NODE_NAME", name))
    }

    /// Replaces recorded addresses by simulated ones.
    pub(crate) fn to_simulated(&self, text: &str) -> String {
        text.replace("10.5.0.", &format!("127.{}.0.", self.octet))
    }

    /// Replaces simulated addresses by recorded ones.
    pub(crate) fn to_recorded(&self, text: &str) -> String {
        text.replace(&format!("127.{}.0.", self.octet), "10.5.0.")
    }

    /// Returns the config in a recorded request, with the simulated addresses and CAs.
    pub(crate) fn config_of(&self, endpoint: &str, data: &Value) -> String {
        if let Some(document) = data["appended"].as_str() {
            let address: Ipv4Addr = self.to_simulated(endpoint).parse().unwrap();
            let node = self.addresses.iter().find(|(_, it)| **it == address);
            let config = self.host.config(&format!("i-{}", node.unwrap().0));
            return format!("{}\n---\n{document}", config.unwrap());
        }
        if let Some(text) = data["text"].as_str() {
            return self.to_simulated(text);
        }
        let recorded = data["sha256"]
            .as_str()
            .and_then(|sha256| self.configs.get(sha256))
            .cloned()
            .unwrap_or_default();
        self.secrets.fill(&self.to_simulated(&recorded))
    }

    pub(crate) async fn call_at(
        &self,
        endpoint: &str,
        credentials: &Credentials,
        path: &str,
        metadata: &[(String, String)],
        message: Bytes,
        limit: Duration,
    ) -> Answer {
        let address: Ipv4Addr = self.to_simulated(endpoint).parse().expect("an address");
        talos_client::call(
            SocketAddr::from((address, 50_000)),
            &self.secrets,
            credentials,
            path,
            metadata,
            message,
            limit,
        )
        .await
    }

    #[allow(clippy::too_many_arguments, reason = "as many as a call has parts")]
    pub(crate) async fn call(
        &self,
        name: &str,
        credentials: &Credentials,
        service: &str,
        method: &str,
        metadata: &[(String, String)],
        message: Bytes,
        limit: Duration,
    ) -> Answer {
        let address = self.addresses[name].to_string();
        self.call_at(
            &address,
            credentials,
            &format!("/{service}/{method}"),
            metadata,
            message,
            limit,
        )
        .await
    }

    /// Waits until the function returns a value.
    async fn wait_until<T>(&self, what: &str, mut condition: impl AsyncFnMut() -> Option<T>) -> T {
        let waiting = async {
            loop {
                if let Some(actual) = condition().await {
                    return actual;
                }
                tokio::time::sleep(INTERVAL).await;
            }
        };
        let actual = tokio::time::timeout(TIMEOUT, waiting).await;
        actual.unwrap_or_else(|_| {
            panic!(
                "timed out waiting for {what}; boot failures: {:?}",
                self.host.boot_failures()
            )
        })
    }

    pub(crate) async fn is_open(&self, name: &str) -> bool {
        tokio::net::TcpStream::connect((self.addresses[name], 50_000))
            .await
            .is_ok()
    }

    pub(crate) async fn wait_until_reachable(&self, name: &str) {
        self.wait_until(&format!("the API of {name}"), async || {
            self.is_open(name).await.then_some(())
        })
        .await;
    }

    /// Waits until a new connection gets no answer.
    pub(crate) async fn wait_until_silent(&self, name: &str) {
        self.wait_until(&format!("the silence of {name}"), async || {
            let answer = self.status(name, Duration::from_millis(300)).await;
            (answer.code != "OK").then_some(())
        })
        .await;
    }

    async fn status(&self, name: &str, limit: Duration) -> Answer {
        let admin = Credentials::admin();
        let service = "cosi.resource.State";
        self.call(name, &admin, service, "Get", &[], machine_status(), limit)
            .await
    }

    pub(crate) async fn boot_failure(&self, name: &str) -> String {
        let id = format!("i-{name}");
        let condition = async || {
            self.host
                .boot_failures()
                .into_iter()
                .find(|failure| failure.instance_id == id)
                .map(|f| f.message)
        };
        self.wait_until(&format!("a failure of {name}"), condition)
            .await
    }

    /// Waits until the node's status contains a text.
    pub(crate) async fn wait_for_status(&self, name: &str, part: &str) {
        self.wait_until(&format!("`{part}` of {name}"), async || {
            let answer = self.status(name, Duration::from_secs(5)).await;
            let response = cosi::GetResponse::decode(answer.messages.first()?.clone()).ok()?;
            response
                .resource?
                .spec?
                .yaml_spec
                .contains(part)
                .then_some(())
        })
        .await;
    }

    pub(crate) async fn bootstrap(&self, name: &str) {
        self.wait_until(&format!("a bootstrap of {name}"), async || {
            let limit = Duration::from_secs(5);
            let answer = self
                .call(
                    name,
                    &Credentials::admin(),
                    "machine.MachineService",
                    "Bootstrap",
                    &[],
                    Bytes::new(),
                    limit,
                )
                .await;
            (answer.code == "OK").then_some(())
        })
        .await;
    }

    pub(crate) async fn take_snapshot(&mut self, name: &str) {
        let answer = self
            .call(
                name,
                &Credentials::admin(),
                "machine.MachineService",
                "EtcdSnapshot",
                &[],
                Bytes::new(),
                TIMEOUT,
            )
            .await;
        assert_eq!(answer.code, "OK", "{}", answer.message);
        self.snapshot = answer
            .messages
            .into_iter()
            .flat_map(|message| common::Data::decode(message).unwrap().bytes)
            .collect();
    }

    /// Returns the ID of an etcd member.
    pub(crate) async fn member_id(&self, name: &str, limit: Duration) -> Option<u64> {
        let answer = self
            .call(
                "g1",
                &Credentials::admin(),
                "machine.MachineService",
                "EtcdMemberList",
                &[],
                Bytes::new(),
                limit,
            )
            .await;
        let response =
            machine::EtcdMemberListResponse::decode(answer.messages.first()?.clone()).ok()?;
        response
            .messages
            .into_iter()
            .flat_map(|message| message.members)
            .find(|member| member.hostname == name)
            .map(|m| m.id)
    }

    /// Waits until etcd has a member with this name.
    pub(crate) async fn wait_for_member(&self, name: &str) {
        self.wait_until(&format!("member {name}"), async || {
            // A call from before the start of etcd never ends, so the next attempt replaces it.
            self.member_id(name, Duration::from_secs(1)).await
        })
        .await;
    }

    pub(crate) fn power_off(&self, name: &str) {
        self.host.power_off(&format!("i-{name}"));
    }

    pub(crate) fn violations(&self) -> Vec<String> {
        self.host.violations()
    }

    pub(crate) async fn wait_for_violation(&self) {
        self.wait_until("a violation", async || {
            (!self.violations().is_empty()).then_some(())
        })
        .await;
    }

    /// Terminates a node, with its disk.
    pub(crate) async fn remove(&self, name: &str) {
        self.host.terminated(&format!("i-{name}")).await;
    }

    /// Terminates all nodes.
    pub(crate) async fn terminate(self) {
        for name in self.addresses.keys() {
            self.remove(name).await;
        }
    }
}

/// Returns the request for a node's status.
pub(crate) fn machine_status() -> Bytes {
    let request = cosi::GetRequest {
        namespace: "runtime".to_owned(),
        r#type: "MachineStatuses.runtime.talos.dev".to_owned(),
        id: "machine".to_owned(),
        options: None,
    };
    request.encode_to_vec().into()
}
