//! The objects that exist in a cluster.

use std::collections::BTreeSet;

use super::{Reference, ReferenceType};
use crate::checks::subjects;
use crate::created_secrets::created_secret;
use crate::fleet::{Cluster, source_id};
use crate::object::{Object, ObjectId};

/// Objects by group, kind, namespace and name.
pub(super) struct ExistingObjects(BTreeSet<(String, String, String, String)>);

impl ExistingObjects {
    /// Includes objects that Kubernetes, Flux and other controllers create.
    pub(super) fn of(cluster: &Cluster, external_objects: &[Object]) -> Self {
        let mut existing = ExistingObjects(BTreeSet::new());
        let roots = cluster.kustomizations.iter().filter(|applier| applier.parent.is_none()).map(|root| &root.object);
        for root in roots.clone() {
            // Created with the root Kustomization, by Flux Operator or `flux bootstrap`.
            let ObjectId { group, kind, namespace, name } = source_id(root);
            existing.add(&group, &kind, &namespace, &name);
        }
        for object in subjects(cluster).map(|subject| subject.object).chain(roots).chain(external_objects) {
            existing.add(object.group(), object.kind(), object.namespace(), object.name());
            if let Some(name) = created_secret(object) {
                existing.add("", "Secret", object.namespace(), name);
            }
            if object.is("", "PersistentVolume") {
                // A claim can bind to it without a StorageClass of that name.
                existing.add(
                    "storage.k8s.io",
                    "StorageClass",
                    "",
                    object.0["spec"]["storageClassName"].as_str().unwrap_or_default(),
                );
            }
            if object.is("", "Namespace") {
                existing.add("", "ServiceAccount", object.name(), "default");
                existing.add("", "ConfigMap", object.name(), "kube-root-ca.crt");
            }
        }
        for name in ["system-cluster-critical", "system-node-critical"] {
            existing.add("scheduling.k8s.io", "PriorityClass", "", name);
        }
        existing
    }

    fn add(&mut self, group: &str, kind: &str, namespace: &str, name: &str) {
        self.0.insert((group.to_owned(), kind.to_owned(), namespace.to_owned(), name.to_owned()));
    }

    pub(super) fn contains(&self, reference: &Reference) -> bool {
        let Reference { group, kind, namespace, name, .. } = reference;
        let is_in = |namespace: &str| self.0.contains(&(group.clone(), kind.clone(), namespace.to_owned(), name.clone()));
        // Clients ignore the namespace of a cluster-scoped object.
        is_in(namespace) || (reference.reference_type == ReferenceType::HealthCheck && is_in(""))
    }
}
