//! How many pods of each Deployment, StatefulSet and DaemonSet are available.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, StatefulSet};
use kube::api::{ListParams, ObjectMeta};
use serde::{Deserialize, Serialize};

use super::{Error, KubernetesClient};

/// The pods of a workload.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Availability {
    pub(crate) available: i32,
    pub(crate) desired: i32,
}

impl Availability {
    /// Returns whether a workload has lost pods that it still wants. An autoscaler or a removed
    /// node can have changed how many it wants.
    pub(crate) fn is_worse_than(self, before: Self) -> bool {
        let missing = |replicas: Self| replicas.desired.saturating_sub(replicas.available).max(0);
        self.available < before.available && missing(self) > missing(before)
    }
}

type Entry = (String, Availability);

fn entry(kind: &str, metadata: ObjectMeta, available: Option<i32>, desired: i32) -> Option<Entry> {
    let name = format!("{kind} `{}/{}`", metadata.namespace?, metadata.name?);
    let available = available.unwrap_or_default();
    Some((name, Availability { available, desired }))
}

fn of_deployment(object: Deployment) -> Option<Entry> {
    let available = object.status.and_then(|status| status.available_replicas);
    let desired = object.spec?.replicas.unwrap_or(1);
    entry("Deployment", object.metadata, available, desired)
}

fn of_stateful_set(object: StatefulSet) -> Option<Entry> {
    let available = object.status.and_then(|status| status.available_replicas);
    let desired = object.spec?.replicas.unwrap_or(1);
    entry("StatefulSet", object.metadata, available, desired)
}

fn of_daemon_set(object: DaemonSet) -> Option<Entry> {
    let status = object.status?;
    let desired = status.desired_number_scheduled;
    entry(
        "DaemonSet",
        object.metadata,
        status.number_available,
        desired,
    )
}

impl KubernetesClient {
    /// Returns the pods of all workloads, by names such as ``Deployment `shop/web` ``.
    pub(crate) async fn availability(&self) -> Result<BTreeMap<String, Availability>, Error> {
        let call = |kinds: &'static str| move || format!("list {kinds}");
        let all = ListParams::default;
        let deployments = self.api_of_all_namespaces();
        let stateful_sets = self.api_of_all_namespaces();
        let daemon_sets = self.api_of_all_namespaces();
        let lists = tokio::try_join!(
            self.list_as(call("deployments"), &deployments, all(), of_deployment),
            self.list_as(call("statefulsets"), &stateful_sets, all(), of_stateful_set),
            self.list_as(call("daemonsets"), &daemon_sets, all(), of_daemon_set),
        )?;
        let lists = <[_; 3]>::from(lists).into_iter();
        Ok(lists.flat_map(|(entries, _)| entries).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_loss_of_wanted_pods_counts() {
        let replicas = |(available, desired)| Availability { available, desired };
        for (before, after, is_worse) in [
            ((3, 3), (2, 3), true),
            ((2, 3), (1, 3), true),
            ((2, 3), (2, 3), false),
            ((3, 3), (3, 9), false),
            ((3, 3), (0, 0), false),
            ((4, 3), (3, 3), false),
            ((4, 5), (3, 4), false),
        ] {
            let result = replicas(after).is_worse_than(replicas(before));
            assert_eq!(result, is_worse, "{before:?} to {after:?}");
        }
    }
}
