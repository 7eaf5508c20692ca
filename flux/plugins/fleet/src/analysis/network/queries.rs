//! Decides whether the policies among a cluster's objects allow one TCP connection. A port is a
//! number or a name. There is no answer if a policy has a feature that is not evaluated.

use serde_json::{Value, json};

use super::kinds;
use super::policy::{Peer, Port, Rule, Rules, Spec};
use super::ports::Protocol;
use super::selector::{API_SERVER, Labels, NAMESPACE, NAMESPACE_NAME, REMOTE_NODE, Selector};
use super::workloads::{Workload, namespace_labels};
use crate::kubernetes::object::Object;

/// Returns whether the pods of `destination` accept connections from those of `source`.
pub fn admits_ingress(
    objects: &[&Object],
    source: &Object,
    destination: &Object,
    port: &Value,
) -> Option<bool> {
    let source = pods_of(objects, source)?.labels;
    allows(objects, destination, |spec| &spec.ingress, &source, port)
}

/// Returns whether the pods of a workload accept connections from an API server on another node.
pub fn admits_api_server(objects: &[&Object], workload: &Object, port: &Value) -> Option<bool> {
    allows(objects, workload, |spec| &spec.ingress, &api_server(), port)
}

/// Returns whether the pods of a workload may connect to the API server.
pub fn reaches_api_server(objects: &[&Object], workload: &Object) -> Option<bool> {
    allows(
        objects,
        workload,
        |spec| &spec.egress,
        &api_server(),
        &json!(6443),
    )
}

/// Returns whether a label selector includes the pods of a workload.
pub fn selects_pods(selector: &Value, workload: &Object) -> bool {
    let selector = Selector::parse(selector, "").ok();
    let pods = Workload::parse(&workload.0);
    selector
        .zip(pods)
        .is_some_and(|(selector, pods)| selector.matches(&pods.labels))
}

fn api_server() -> Labels {
    [API_SERVER, REMOTE_NODE]
        .map(|label| (label.to_owned(), String::new()))
        .into()
}

fn pods_of(objects: &[&Object], object: &Object) -> Option<Workload> {
    let mut workload = Workload::parse(&object.0)?;
    let is_own = |it: &&Object| it.is("", "Namespace") && it.name() == object.namespace();
    let namespaces = objects.iter().copied().filter(is_own);
    workload
        .labels
        .extend(namespaces.flat_map(|it| namespace_labels(&it.0)));
    let names = [NAMESPACE, NAMESPACE_NAME];
    workload
        .labels
        .extend(names.map(|key| (key.to_owned(), object.namespace().to_owned())));
    Some(workload)
}

fn allows(
    objects: &[&Object],
    workload: &Object,
    direction: fn(&Spec) -> &Rules,
    peer: &Labels,
    port: &Value,
) -> Option<bool> {
    let pods = pods_of(objects, workload)?;
    let number_of = |name: &str| {
        let mut ports = pods.ports.iter();
        ports.find_map(|(own, (protocol, number))| {
            (own == name && *protocol == Protocol::Tcp).then_some(*number)
        })
    };
    let number = match port {
        Value::String(name) => number_of(name)?,
        port => u16::try_from(port.as_u64()?).ok()?,
    };
    let applies = |rule: &Rule| {
        let has_port = |port: &Port| match port {
            Port::Range(Protocol::Tcp, first, last) => (*first..=*last).contains(&number),
            Port::Named(Protocol::Tcp, name) => number_of(name) == Some(number),
            Port::Range(..) | Port::Named(..) => false,
        };
        rule.ports.iter().any(has_port) && rule.peers.iter().any(|it| includes(it, peer))
    };
    let (mut is_isolated, mut is_allowed) = (false, false);
    for object in objects
        .iter()
        .copied()
        .filter(|it| kinds::is_policy(it.kind()))
    {
        // Cilium ignores an invalid policy.
        let specs = kinds::parse(&object.id(), object.namespace(), &object.0).unwrap_or_default();
        for spec in specs.iter().filter(|it| it.subject.matches(&pods.labels)) {
            if !direction(spec).unsupported.is_empty() {
                return None;
            }
            is_isolated |= direction(spec).denies_by_default;
            for rule in direction(spec).rules.iter().filter(|rule| applies(rule)) {
                if rule.is_deny {
                    return Some(false);
                }
                is_allowed = true;
            }
        }
    }
    Some(is_allowed || !is_isolated)
}

fn includes(peer: &Peer, pod: &Labels) -> bool {
    match peer {
        Peer::All | Peer::Cluster => true,
        Peer::Pods(selector) | Peer::Labels(selector) => selector.matches(pod),
        Peer::Block { .. } => false,
    }
}
