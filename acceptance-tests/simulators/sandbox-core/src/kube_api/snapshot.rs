//! The objects of a cluster as a snapshot of etcd contains them.

use std::sync::Arc;

use serde_json::{Value as Json, json};

use super::cluster::KubeCluster;
use super::store::{Key, Resource};
use crate::ledger::Ledger;

impl KubeCluster {
    /// Returns all objects.
    pub(crate) fn export(&self) -> Json {
        let store = self.store();
        let all = Resource::ALL
            .into_iter()
            .flat_map(|resource| store.list(resource, None));
        all.map(|(key, object)| json!([key.resource.plural(), key.namespace, key.name, object]))
            .collect()
    }

    /// Creates a cluster with the objects of [`KubeCluster::export`].
    pub(crate) fn restore(ledger: Ledger, objects: &Json) -> Arc<Self> {
        let cluster = Self::new(ledger);
        cluster.change(|store| {
            for entry in objects.as_array().into_iter().flatten() {
                let text = |index: usize| entry[index].as_str().unwrap_or_default();
                let Some(resource) = Resource::ALL
                    .into_iter()
                    .find(|resource| resource.plural() == text(0))
                else {
                    continue;
                };
                store.put(Key::new(resource, text(1), text(2)), entry[3].clone());
            }
        });
        cluster
    }
}
