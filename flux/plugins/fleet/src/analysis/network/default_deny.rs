//! Finds the namespaces in which policies deny ingress by default.

use super::kinds;
use super::policy::{Peer, Port, Rule};
use super::selector::{NAMESPACE, NAMESPACE_NAME, Requirement, Selector};
use super::workloads::namespace_labels;
use crate::kubernetes::object::Object;

/// The subjects of the policies that deny ingress by default to all pods of some namespaces.
pub(crate) struct DefaultDeny(Vec<Selector>);

impl DefaultDeny {
    /// Ignores invalid policies, as Cilium does.
    pub(crate) fn new<'o>(objects: impl Iterator<Item = &'o Object>) -> Self {
        let policies = objects.filter(|object| kinds::is_policy(object.kind()));
        let specs = policies.flat_map(|object| {
            kinds::parse(&object.id(), object.namespace(), &object.0).unwrap_or_default()
        });
        let denying = specs.filter(|spec| {
            spec.ingress.denies_by_default && !spec.ingress.rules.iter().any(allows_everything)
        });
        Self(
            denying
                .map(|spec| spec.subject)
                .filter(|subject| subject.0.iter().all(Requirement::is_about_namespace))
                .collect(),
        )
    }

    pub(crate) fn covers(&self, namespace: &Object) -> bool {
        let mut labels = namespace_labels(&namespace.0);
        labels.extend(
            [NAMESPACE, NAMESPACE_NAME].map(|key| (key.to_owned(), namespace.name().to_owned())),
        );
        self.0.iter().any(|subject| subject.matches(&labels))
    }
}

fn allows_everything(rule: &Rule) -> bool {
    !rule.is_deny && rule.peers.contains(&Peer::All) && rule.ports == Port::all()
}
