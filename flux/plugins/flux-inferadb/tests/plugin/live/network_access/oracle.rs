//! Asks acceptance-tests/oracles/network, which runs Cilium's policy engine.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::{Value, json};

use super::cluster::Cluster;
use super::{items, text};

/// A pod's own node, other workers, and other control-plane nodes.
pub(crate) const NODES: [&str; 3] = ["host", "remote-node", "kube-apiserver"];

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Port {
    Tcp(u16),
    Udp(u16),
}

impl Port {
    fn to_json(self) -> Value {
        match self {
            Port::Tcp(number) => json!({"port": number, "protocol": "TCP"}),
            Port::Udp(number) => json!({"port": number, "protocol": "UDP"}),
        }
    }

    fn from_json(value: &Value) -> Self {
        let number = u16::try_from(value["port"].as_u64().unwrap()).unwrap();
        if value["protocol"] == "UDP" {
            Port::Udp(number)
        } else {
            Port::Tcp(number)
        }
    }
}

impl fmt::Display for Port {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Port::Tcp(number) => write!(f, "{number}"),
            Port::Udp(number) => write!(f, "{number}/UDP"),
        }
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Connection {
    pub(crate) from: String,
    pub(crate) to: String,
    pub(crate) port: Port,
}

impl Connection {
    pub(crate) fn new(from: &str, to: &str, port: Port) -> Self {
        Connection {
            from: from.to_owned(),
            to: to.to_owned(),
            port,
        }
    }

    fn to_json(&self) -> Value {
        let mut value = self.port.to_json();
        value["from"] = self.from.as_str().into();
        value["to"] = self.to.as_str().into();
        value
    }
}

impl fmt::Display for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} -> {}: {}", self.from, self.to, self.port)
    }
}

/// Returns those of the connections that the policies deny.
pub(crate) fn denied<'c>(
    cluster: &Cluster,
    policies: &[Value],
    connections: &'c [Connection],
) -> Vec<&'c Connection> {
    let response = ask(
        cluster,
        policies,
        "connections",
        connections.iter().map(Connection::to_json).collect(),
    );
    let allowed: Vec<bool> = items(&response["allowed"])
        .map(|allowed| allowed.as_bool().unwrap())
        .collect();
    assert_eq!(allowed.len(), connections.len());
    connections
        .iter()
        .zip(allowed)
        .filter(|(_, allowed)| !allowed)
        .map(|(connection, _)| connection)
        .collect()
}

/// Returns all connections from or to a pod that the policies allow on these ports.
pub(crate) fn scan(
    cluster: &Cluster,
    policies: &[Value],
    ports: &BTreeSet<Port>,
) -> BTreeSet<Connection> {
    let response = ask(
        cluster,
        policies,
        "scan",
        ports.iter().copied().map(Port::to_json).collect(),
    );
    items(&response["open"])
        .map(|open| {
            Connection::new(
                text(&open["from"]),
                text(&open["to"]),
                Port::from_json(open),
            )
        })
        .collect()
}

fn endpoints(cluster: &Cluster) -> Vec<Value> {
    let pods = cluster.pods.iter().filter(|pod| !pod.uses_host_network).map(|pod| {
        json!({"name": pod.id(), "namespace": pod.namespace, "labels": pod.labels, "serviceAccount": pod.service_account, "ports": pod.ports})
    });
    let entities = NODES
        .into_iter()
        .chain(["world"])
        .map(|entity| json!({"name": entity, "entity": entity}));
    let blocks = cluster
        .cidr_blocks()
        .into_iter()
        .map(|block| json!({"name": block, "address": block.split('/').next()}));
    pods.chain(entities).chain(blocks).collect()
}

fn ask(cluster: &Cluster, policies: &[Value], question: &str, arguments: Value) -> Value {
    let objects: Vec<&Value> = cluster
        .of_kind("Namespace")
        .into_iter()
        .chain(policies)
        .collect();
    let mut request = json!({"objects": objects, "endpoints": endpoints(cluster)});
    request[question] = arguments;
    let response = test_support::oracle::ask("network-oracle", &[request]).remove(0);
    assert!(
        response["error"].is_null(),
        "{}: {}",
        cluster.name,
        response["error"]
    );
    response
}
