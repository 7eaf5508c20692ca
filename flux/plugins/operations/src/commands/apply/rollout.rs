//! Follows FoundationDB's operator. Flux only hands it a change, which can take hours to roll out.

use std::time::Duration;

use inferadb_terminal::error::Result;
use serde::{Deserialize, Serialize};

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, Object, kinds};
use crate::database::containers::NAMESPACE;
use crate::database::read_health;
use crate::output::progress::{Poll, Step, wait_until};

/// The keys of `status.generations` that name work, from `CheckReconciliation` of the operator.
const WORK: [(&str, &str); 7] = [
    ("needsGrow", "adds processes"),
    ("needsShrink", "moves data off processes"),
    ("needsPodDeletion", "replaces pods"),
    ("needsBounce", "restarts processes"),
    ("needsConfigurationChange", "changes the configuration"),
    ("needsCoordinatorChange", "chooses new coordinators"),
    ("hasUnhealthyProcess", "waits for an unhealthy process"),
];

/// A cluster's database before a change.
#[derive(Serialize, Deserialize)]
pub(super) struct Database {
    /// Of the FoundationDBCluster. Each change of its spec raises it.
    generation: u64,
    tolerance: Option<u64>,
}

impl Database {
    /// Returns `None` if the cluster has no database yet.
    pub(super) async fn read(cluster: &Cluster, api: &Kubernetes) -> Result<Option<Self>> {
        let Some(object) = object(cluster, api).await? else {
            return Ok(None);
        };
        let sample = read_health(api).await.ok();
        Ok(Some(Self {
            generation: generation(&object),
            tolerance: sample.and_then(|sample| sample.tolerated_nodes),
        }))
    }

    /// Waits until the operator has finished a change since then, and the data has its replicas
    /// again. Earlier work of the operator does not count, so it holds back no repair.
    pub(super) async fn wait(
        &self,
        cluster: &Cluster,
        api: &Kubernetes,
        timeout: Duration,
    ) -> Result<()> {
        let current = object(cluster, api).await?;
        if current.is_none_or(|it| generation(&it) == self.generation) {
            return Ok(());
        }
        let step = Step::start(format!("Waiting for the database of {}", cluster.name));
        // The newest status can be from before the operator's last restart of a process.
        let mut stale = None;
        let check = async || {
            if let Some(work) = object(cluster, api).await?.as_ref().and_then(work) {
                stale = None;
                return Ok(Poll::Pending(work));
            }
            let sample = read_health(api).await?;
            if *stale.get_or_insert(sample.time) == sample.time {
                return Ok(Poll::Pending("its next status".to_owned()));
            }
            let (now, before) = (sample.tolerated_nodes, self.tolerance);
            if now >= before {
                return Ok(Poll::Done(()));
            }
            let [now, before] = [now, before].map(Option::unwrap_or_default);
            Ok(Poll::Pending(format!(
                "its data survives the loss of {now} nodes, and before of {before}"
            )))
        };
        wait_until(&step, timeout, check).await?;
        step.finish("The database's operator has finished");
        Ok(())
    }
}

async fn object(cluster: &Cluster, api: &Kubernetes) -> Result<Option<Object>> {
    if !cluster.has_database() {
        return Ok(None);
    }
    let objects = api.list(kinds::FOUNDATIONDB_CLUSTER, Some(NAMESPACE));
    Ok(objects.await?.pop())
}

fn generation(object: &Object) -> u64 {
    object.number("/metadata/generation").unwrap_or_default()
}

fn needs(object: &Object, key: &str) -> bool {
    let pointer = format!("/status/generations/{key}");
    object.number(&pointer).is_some_and(|it| it > 0)
}

/// Says what the operator does, unless it has reached the newest spec.
fn work(object: &Object) -> Option<String> {
    let reconciled = object.number("/status/generations/reconciled");
    if reconciled.unwrap_or_default() >= generation(object) {
        return None;
    }
    let mut tasks = WORK.into_iter().filter(|(key, _)| needs(object, key));
    let task = tasks.next().map_or("has not finished", |(_, task)| task);
    let groups = object.items("/status/processGroups");
    let is_done = |group: &&serde_json::Value| {
        group["removalTimestamp"].is_null() && group["processGroupConditions"][0].is_null()
    };
    let done = groups.iter().filter(is_done).count();
    Some(format!(
        "the operator {task}. {done} of {} processes are up to date",
        groups.len()
    ))
}
