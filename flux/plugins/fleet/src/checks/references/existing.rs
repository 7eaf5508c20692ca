//! The objects that exist in a cluster.

use std::collections::BTreeSet;

use super::{Reference, ReferenceType};
use crate::builder::{Cluster, source_id};
use crate::checks::{Context, subjects};
use crate::kubernetes::created_objects::CreatedObjects;
use crate::kubernetes::object::{FLUX_SOURCE_GROUP, ObjectId};

#[derive(Default)]
pub(super) struct ExistingObjects {
    /// By group, kind, namespace and name.
    objects: BTreeSet<(String, String, String, String)>,
    created: CreatedObjects,
}

impl ExistingObjects {
    /// Includes objects that Kubernetes, Flux and other controllers create.
    pub(super) fn of(cluster: &Cluster, context: &Context<'_>) -> Self {
        let mut existing = ExistingObjects::default();
        for source in context.source_overrides.keys() {
            if let [kind, namespace, name] = source.split('/').collect::<Vec<_>>()[..] {
                existing.add(FLUX_SOURCE_GROUP, kind, namespace, name);
            }
        }
        let roots = cluster
            .kustomizations
            .iter()
            .filter(|applier| applier.parent.is_none())
            .map(|root| &root.object);
        for root in roots.clone() {
            // Created with the root Kustomization, by Flux Operator or `flux bootstrap`.
            let ObjectId {
                group,
                kind,
                namespace,
                name,
            } = source_id(root);
            existing.add(&group, &kind, &namespace, &name);
        }
        for object in subjects(cluster)
            .map(|subject| subject.object)
            .chain(roots)
            .chain(&context.external.objects)
            .chain(&cluster.guessed_objects)
        {
            existing.add(
                object.group(),
                object.kind(),
                object.namespace(),
                object.name(),
            );
            existing.created.add(object);
            if object.is("flagger.app", "Canary") {
                // Flagger creates the Services of its target, and the copy that serves.
                let (spec, namespace) = (&object.0["spec"], object.namespace());
                let target = spec["targetRef"]["name"].as_str().unwrap_or_default();
                let service = spec["service"]["name"].as_str().unwrap_or(target);
                for suffix in ["", "-primary", "-canary"] {
                    existing.add("", "Service", namespace, &format!("{service}{suffix}"));
                }
                existing.add(
                    "apps",
                    "Deployment",
                    namespace,
                    &format!("{target}-primary"),
                );
            }
            if object.is("", "PersistentVolume") {
                // A claim can bind to this volume by its class name, even if no such StorageClass
                // exists.
                existing.add(
                    "storage.k8s.io",
                    "StorageClass",
                    "",
                    object.0["spec"]["storageClassName"]
                        .as_str()
                        .unwrap_or_default(),
                );
            }
        }
        for name in ["system-cluster-critical", "system-node-critical"] {
            existing.add("scheduling.k8s.io", "PriorityClass", "", name);
        }
        existing
    }

    fn add(&mut self, group: &str, kind: &str, namespace: &str, name: &str) {
        self.objects.insert((
            group.to_owned(),
            kind.to_owned(),
            namespace.to_owned(),
            name.to_owned(),
        ));
    }

    pub(super) fn contains(&self, reference: &Reference) -> bool {
        let Reference {
            group,
            kind,
            namespace,
            name,
            ..
        } = reference;
        let is_in = |namespace: &str| {
            self.objects.contains(&(
                group.clone(),
                kind.clone(),
                namespace.to_owned(),
                name.clone(),
            ))
        };
        let is_in_every_namespace = matches!(
            (kind.as_str(), name.as_str()),
            ("ServiceAccount", "default") | ("ConfigMap", "kube-root-ca.crt")
        );
        is_in(namespace)
            || (group.is_empty() && (is_in_every_namespace || self.created.contains(kind, namespace, name)))
            // Clients ignore the namespace of a cluster-scoped object.
            || (reference.reference_type == ReferenceType::HealthCheck && is_in(""))
    }
}
