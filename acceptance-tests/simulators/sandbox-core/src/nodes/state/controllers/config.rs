//! Resources that depend on the machine config.

use std::fmt::Write;

use prost::Message;
use proto::talos::resource::MachineConfigSpec;

use super::Outputs;
use crate::nodes::config::MachineConfig;
use crate::nodes::state::node::Node;
use crate::nodes::state::resources::{Output, Spec};
use crate::nodes::versions;

impl Outputs {
    pub(super) fn config(&mut self, node: &Node, config: &MachineConfig) {
        let text = String::from_utf8_lossy(config.bytes()).into_owned();
        let proto = MachineConfigSpec {
            yaml_marshalled: config.bytes().to_vec(),
        }
        .encode_to_vec();
        self.0.push(Output {
            namespace: "config",
            kind: "MachineConfigs.config.talos.dev",
            id: "v1alpha1".to_owned(),
            owner: "",
            yaml: text,
            proto,
            version: Some(node.config_version),
        });
        // Before v1.10, nodes do not tell which config is staged.
        let written = node
            .disk
            .config
            .as_ref()
            .filter(|_| node.has_written_config && versions::minor(&node.system.talos) >= 10);
        if let Some(next) = written {
            let yaml = String::from_utf8_lossy(next.bytes()).into_owned();
            let proto = MachineConfigSpec {
                yaml_marshalled: next.bytes().to_vec(),
            }
            .encode_to_vec();
            let namespace = "config";
            let kind = "MachineConfigs.config.talos.dev";
            let id = "persistent".to_owned();
            self.0.push(Output {
                namespace,
                kind,
                id,
                owner: "",
                yaml,
                proto,
                version: None,
            });
        }
        let hostname_version = node
            .resources
            .version("network", "HostnameStatuses.net.talos.dev", "hostname")
            .unwrap_or(1);
        let nodename = node.node_name();
        self.add(
            (
                "k8s",
                "Nodenames.kubernetes.talos.dev",
                "k8s.NodenameController",
            ),
            "nodename",
            format!(
                "nodename: {nodename}\nhostnameVersion: \"{hostname_version}\"\n\
                 skipNodeRegistration: false\n"
            ),
            Spec::default()
                .text(1, &nodename)
                .text(2, &hostname_version.to_string()),
        );
        self.add(
            (
                "k8s",
                "NodeIPs.kubernetes.talos.dev",
                "k8s.NodeIPController",
            ),
            "kubelet",
            format!("addresses:\n    - {}\n", node.instance.private_ip),
            Spec::default().address(1, node.instance.private_ip),
        );
        let mut labels = config.node_labels();
        if config.is_control_plane() {
            labels.insert(
                "node-role.kubernetes.io/control-plane".to_owned(),
                String::new(),
            );
        }
        for (key, value) in labels {
            self.add(
                (
                    "k8s",
                    "NodeLabelSpecs.k8s.talos.dev",
                    "k8s.NodeLabelSpecController",
                ),
                key.clone(),
                format!("key: {key}\nvalue: {value:?}\n"),
                Spec::default().text(1, &key).text(2, &value),
            );
        }
        self.add(
            (
                "runtime",
                "TimeStatuses.v1alpha1.talos.dev",
                "time.SyncController",
            ),
            "node",
            "synced: true\nepoch: 1\nsyncDisabled: false\n",
            Spec::default().flag(1, true).number(2, 1),
        );
        self.add(
            (
                "cluster",
                "Identities.cluster.talos.dev",
                "cluster.NodeIdentityController",
            ),
            "local",
            format!("nodeId: {}\n", node.node_id),
            Spec::default().text(1, &node.node_id),
        );
        let (names, addresses) = node.api_sans(config);
        let mut yaml = String::from("ips:\n");
        for address in &addresses {
            let _ = writeln!(yaml, "    - {address}");
        }
        yaml.push_str("dnsNames:\n");
        for name in &names {
            let _ = writeln!(yaml, "    - {name}");
        }
        let _ = writeln!(yaml, "fqdn: {}", node.hostname());
        self.add(
            (
                "secrets",
                "CertSANs.secrets.talos.dev",
                "secrets.APICertSANsController",
            ),
            "api",
            yaml,
            Spec::default(),
        );
        self.add(
            (
                "secrets",
                "ApiCertificates.secrets.talos.dev",
                "secrets.APIController",
            ),
            "api",
            "acceptedCAs: []\n",
            Spec::default(),
        );
        if config.is_control_plane() {
            self.add(
                ("etcd", "EtcdSpecs.etcd.talos.dev", "etcd.SpecController"),
                "etcd",
                format!(
                    "name: {}\nadvertisedAddresses:\n    - {}\nlistenPeerAddresses:\n    - 0.0.0.0\nlistenClientAddresses:\n    - 0.0.0.0\n\
                     extraArgs: {{}}\n",
                    node.hostname(),
node.etcd_address()
                ),
                Spec::default().text(1, &node.hostname()).address(2, node.etcd_address()),
            );
        }
    }
}
