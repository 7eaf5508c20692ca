//! Decides whether the policies let one workload connect to another.

use serde_json::Value;

use super::kinds;
use super::policy::{Peer, Port, Rule};
use super::ports::Protocol;
use super::selector::{Labels, NAMESPACE, NAMESPACE_NAME};
use super::workloads::{Workload, namespace_labels};
use crate::kubernetes::object::Object;

/// Returns whether the policies among a cluster's `objects` let the pods of `destination` accept
/// TCP connections from those of `source`. `port` is a number or a name. There is no answer if a
/// policy has a feature that is not evaluated.
pub fn admits_ingress(
    objects: &[&Object],
    source: &Object,
    destination: &Object,
    port: &Value,
) -> Option<bool> {
    let pods_of = |object: &Object| {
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
    };
    let (source, destination) = (pods_of(source)?, pods_of(destination)?);
    let number_of = |name: &str| {
        let mut ports = destination.ports.iter();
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
        rule.ports.iter().any(has_port) && rule.peers.iter().any(|it| includes(it, &source.labels))
    };
    let (mut is_isolated, mut is_allowed) = (false, false);
    for object in objects
        .iter()
        .copied()
        .filter(|it| kinds::is_policy(it.kind()))
    {
        // Cilium ignores an invalid policy.
        let specs = kinds::parse(&object.id(), object.namespace(), &object.0).unwrap_or_default();
        for spec in specs
            .iter()
            .filter(|it| it.subject.matches(&destination.labels))
        {
            if !spec.ingress.unsupported.is_empty() {
                return None;
            }
            is_isolated |= spec.ingress.denies_by_default;
            for rule in spec.ingress.rules.iter().filter(|rule| applies(rule)) {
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
