//! Deletion and eviction of pods.
//!
//! A pod on a node terminates first: its object stays until the kubelet has stopped the containers.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use super::cluster::{KubeCluster, ensure_proxy};
use super::error::StatusError;
use super::objects;
use super::preconditions::check_preconditions;
use super::selector::has_labels;
use super::store::{Key, Resource, Store};

/// Grace period of pods without `terminationGracePeriodSeconds`.
const GRACE_PERIOD: u64 = 30;

/// Deletes a pod, and returns it. If it runs on a node or has finalizers, it only starts to
/// terminate.
pub(super) fn delete_pod(store: &mut Store, key: &Key, mut pod: Json, options: &Json) -> Json {
    let is_running = pod["spec"]["nodeName"].is_string()
        && !matches!(
            pod["status"]["phase"].as_str(),
            Some("Succeeded" | "Failed")
        );
    let configured = pod["spec"]["terminationGracePeriodSeconds"]
        .as_u64()
        .unwrap_or(GRACE_PERIOD);
    let requested = if is_running {
        options["gracePeriodSeconds"].as_u64().unwrap_or(configured)
    } else {
        0
    };
    let metadata = &mut pod["metadata"];
    let grace_period = metadata["deletionGracePeriodSeconds"]
        .as_u64()
        .map_or(requested, |current| current.min(requested));
    if metadata["deletionTimestamp"].is_null() {
        metadata["deletionTimestamp"] = json!(objects::now());
    }
    metadata["deletionGracePeriodSeconds"] = json!(grace_period);
    if is_deleted(&pod) {
        store.remove(key);
        return pod;
    }
    store.put(key.clone(), pod)
}

/// Whether nothing keeps a deleted pod in the API anymore.
pub(super) fn is_deleted(pod: &Json) -> bool {
    let has_finalizers = pod["metadata"]["finalizers"]
        .as_array()
        .is_some_and(|finalizers| !finalizers.is_empty());
    pod["metadata"]["deletionGracePeriodSeconds"] == 0 && !has_finalizers
}

/// Evicts a pod if its disruption budget allows it (`pkg/registry/core/pod/storage/eviction.go` of
/// Kubernetes).
pub(super) fn evict(
    store: &mut Store,
    key: &Key,
    eviction: &Json,
    dry_run: bool,
) -> Result<(), StatusError> {
    let pod = store
        .get(key)
        .cloned()
        .ok_or_else(|| StatusError::not_found(key))?;
    let options = &eviction["deleteOptions"];
    check_preconditions(key, &pod, options)?;
    let is_running = matches!(pod["status"]["phase"].as_str(), Some("Running" | "Unknown"));
    if is_running && pod["metadata"]["deletionTimestamp"].is_null() {
        let budgets: Vec<(Key, Json)> = store
            .list(Resource::Budgets, Some(&key.namespace))
            .filter(|(_, budget)| covers(budget, &pod))
            .map(|(key, budget)| (key.clone(), budget.clone()))
            .collect();
        if budgets.len() > 1 {
            return Err(StatusError::several_budgets());
        }
        for (key, budget) in budgets {
            let remaining = remaining_disruptions(&key.name, &budget, &pod)?;
            if !dry_run {
                let mut budget = budget;
                budget["status"]["disruptionsAllowed"] = json!(remaining);
                store.put(key, budget);
            }
        }
    }
    if !dry_run {
        delete_pod(store, key, pod, options);
    }
    Ok(())
}

fn covers(budget: &Json, pod: &Json) -> bool {
    let labels = budget["spec"]["selector"]["matchLabels"]
        .as_object()
        .into_iter()
        .flatten();
    let labels: BTreeMap<String, String> = labels
        .filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned())))
        .collect();
    has_labels(pod, &labels)
}

/// Returns how many disruptions a budget allows after the eviction of a pod, or the error if it
/// blocks that.
fn remaining_disruptions(name: &str, budget: &Json, pod: &Json) -> Result<u64, StatusError> {
    let status = &budget["status"];
    let number = |field: &str| status[field].as_u64().unwrap_or_default();
    let allowed = number("disruptionsAllowed");
    let healthy = number("currentHealthy");
    let desired = number("desiredHealthy");
    if !objects::is_ready(pod)
        && (budget["spec"]["unhealthyPodEvictionPolicy"] == "AlwaysAllow"
            || (desired > 0 && healthy >= desired))
    {
        return Ok(allowed);
    }
    if number("observedGeneration")
        < budget["metadata"]["generation"]
            .as_u64()
            .unwrap_or_default()
    {
        return Err(StatusError::budget(
            &format!("The disruption budget {name} is still being processed by the server."),
            Some(10),
        ));
    }
    let reason = if healthy <= desired {
        format!(
            "The disruption budget {name} needs {desired} healthy pods and has {healthy} currently"
        )
    } else {
        format!("The disruption budget {name} does not allow evicting pods currently")
    };
    allowed
        .checked_sub(1)
        .ok_or_else(|| StatusError::budget(&reason, None))
}

impl KubeCluster {
    /// Returns when a pod on a node terminates whose containers run.
    pub(crate) async fn pod_terminates(&self, node: &str) {
        let mut changes = self.store().watch_node(node);
        while self.terminating_pods(node).is_empty() {
            if changes.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Deletes the terminating pods on a node, whose kubelet has stopped them.
    pub(crate) fn finish_terminating_pods(&self, node: &str) {
        for key in self.terminating_pods(node) {
            self.change(|store| {
                if let Some(pod) = store.get(&key).cloned() {
                    delete_pod(store, &key, pod, &json!({ "gracePeriodSeconds": 0 }));
                    ensure_proxy(store, node);
                }
            });
        }
    }

    fn terminating_pods(&self, node: &str) -> Vec<Key> {
        let is_terminating = |pod: &Json| {
            let metadata = &pod["metadata"];
            pod["spec"]["nodeName"] == node
                && !metadata["deletionTimestamp"].is_null()
                && metadata["deletionGracePeriodSeconds"] != 0
        };
        self.store()
            .list(Resource::Pods, None)
            .filter(|(_, pod)| is_terminating(pod))
            .map(|(key, _)| key.clone())
            .collect()
    }
}
