//! Parses a NetworkPolicy as Cilium does (`pkg/k8s/network_policy.go`).

use serde_json::Value;

use super::policy::{Peer, Port, Rule, Rules, Spec, without_secrets};
use super::ports::Protocol;
use super::problem::{Problem, items, objects};
use super::selector::{NAMESPACE_LABEL, Selector};

pub(super) fn parse(spec: &Value, namespace: &str) -> Result<Spec, Problem> {
    if !spec.is_object() && !without_secrets(spec)?.is_null() {
        return Err(Problem::Invalid("its spec is not an object"));
    }
    let types = items(without_secrets(&spec["policyTypes"])?)?;
    let has_type = |name: &str| types.iter().any(|one| one == name);
    let subject =
        Selector::parse(without_secrets(&spec["podSelector"])?, "")?.in_namespace(namespace);
    let mut ingress = parse_rules(&spec["ingress"], "from", namespace)?;
    let mut egress = parse_rules(&spec["egress"], "to", namespace)?;
    ingress.denies_by_default |= has_type("Ingress") || !has_type("Egress");
    egress.denies_by_default |= has_type("Egress");
    Ok(Spec {
        subject,
        ingress,
        egress,
    })
}

fn parse_rules(list: &Value, peers_key: &str, namespace: &str) -> Result<Rules, Problem> {
    let list = objects(list)?;
    // Cilium enforces rules even if `policyTypes` does not have their direction.
    let mut rules = Rules {
        denies_by_default: !list.is_empty(),
        ..Rules::default()
    };
    for rule in list {
        let peers = objects(&rule[peers_key])?;
        let ports = objects(&rule["ports"])?;
        let mut parsed = Rule {
            is_deny: false,
            peers: if peers.is_empty() {
                vec![Peer::All]
            } else {
                Vec::new()
            },
            ports: if ports.is_empty() {
                Port::all()
            } else {
                Vec::new()
            },
        };
        for peer in peers {
            parsed
                .peers
                .extend(rules.supported(parse_peer(peer, namespace))?);
        }
        for port in ports {
            parsed.ports.extend(rules.supported(parse_port(port))?);
        }
        rules.rules.push(parsed);
    }
    Ok(rules)
}

fn parse_peer(peer: &Value, namespace: &str) -> Result<Peer, Problem> {
    let peer = without_secrets(peer)?;
    if !peer["ipBlock"].is_null() {
        return Peer::block(&peer["ipBlock"]);
    }
    let mut selector = Selector::parse(&peer["podSelector"], "")?;
    if peer["namespaceSelector"].is_null() {
        return Ok(Peer::Pods(selector.in_namespace(namespace)));
    }
    selector
        .0
        .extend(Selector::parse(&peer["namespaceSelector"], NAMESPACE_LABEL)?.0);
    Ok(Peer::Pods(selector))
}

fn parse_port(port: &Value) -> Result<Port, Problem> {
    let protocol = Protocol::parse(without_secrets(port)?["protocol"].as_str().unwrap_or("TCP"));
    Port::parse(
        port,
        protocol.ok_or(Problem::Invalid("a protocol is unknown"))?,
    )
}
