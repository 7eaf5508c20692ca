//! Lets the data leave the nodes that a smaller pool `database` loses.
//!
//! Terraform chooses the nodes. FoundationDB's operator would choose other processes by their IDs,
//! so the preparation names the processes on Terraform's nodes
//! (docs/architecture-decisions/database.md).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use inferadb_environment::{Environment, KeyChange, Stage};
use inferadb_recovery::{MAX_PERCENT_AFTER_SHRINK, NoRoom, check_shrink};
use inferadb_terminal::error::{Error, Result};

use super::rollout;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, Object};
use crate::clients::terraform::{Plan, PoolChange};
use crate::database::Database;
use crate::database::containers::{NAMESPACE, SERVER_LABEL};
use crate::output::progress::{Poll, Step, wait_until};

const POOL: &str = "database";
const PROCESS_GROUP_LABEL: &str = "foundationdb.org/fdb-process-group-id";

/// The nodes that a plan removes from the pool, with their private IP address.
///
/// A stopped node has no address. The operator removes missing processes first, so it needs no list
/// of those.
#[derive(Default)]
pub(super) struct LeavingNodes(BTreeMap<String, Option<String>>);

impl LeavingNodes {
    /// Fails if the plan shrinks the pool, and also disturbs another node. The disruption budgets
    /// are lowered last, so they would block the eviction of a server or of the drain guard.
    pub(super) fn of(environment: &Environment, cluster: &Cluster, plan: &Plan) -> Result<Self> {
        let changes = environment.changes(&cluster.region);
        let Some(change) = changes.into_iter().find(KeyChange::shrinks_database) else {
            return Ok(Self::default());
        };
        let refuse = |problem: String| {
            Error::new(format!("{problem} ({change})"))
                .context(&cluster.name)
                .next("Undo the smaller `count`, and apply the other changes first.")
        };
        let Some(PoolChange { removed, disturbed }) = plan.change_of_pool(POOL) else {
            let problem = "the plan does not say which nodes the database loses";
            return Err(refuse(problem.to_owned()));
        };
        match disturbed.first() {
            Some(node) => Err(refuse(format!(
                "the plan creates, reboots or replaces {node} while the database shrinks"
            ))),
            None => Ok(Self(removed)),
        }
    }

    /// Returns the IDs of the process groups on these nodes.
    pub(super) async fn process_groups(&self, cluster: &Cluster) -> Result<BTreeSet<String>> {
        if self.0.is_empty() {
            return Ok(BTreeSet::new());
        }
        let servers = servers(&Kubernetes::connect(cluster).await?).await?;
        let leaving = servers.iter().filter(|pod| self.node_of(pod).is_some());
        let ids = leaving.filter_map(|pod| pod.label(PROCESS_GROUP_LABEL));
        Ok(ids.map(str::to_owned).collect())
    }

    /// Waits until the data has left these nodes, whatever problems a person has accepted.
    pub(super) async fn wait_until_empty(
        &self,
        cluster: &Cluster,
        timeout: Duration,
    ) -> Result<()> {
        if self.0.is_empty() {
            return Ok(());
        }
        let api = Kubernetes::connect(cluster).await?;
        let step = Step::start(format!("Waiting for the database of {}", cluster.name));
        let check = async || {
            if let Some(work) = rollout::removal_of_processes(cluster, &api).await? {
                return Ok(Poll::Pending(work));
            }
            let servers = servers(&api).await?;
            let obstacle = servers.iter().find_map(|pod| self.obstacle(pod));
            Ok(obstacle.map_or(Poll::Done(()), Poll::Pending))
        };
        wait_until(&step, timeout, check).await?;
        let names: Vec<&str> = self.0.keys().map(String::as_str).collect();
        step.finish(format!("The data has left {}", names.join(", ")));
        Ok(())
    }

    /// Says why a server that the operator keeps may still have data on these nodes.
    fn obstacle(&self, pod: &Object) -> Option<String> {
        // A node that hangs never ends its pods.
        if pod.text("/metadata/deletionTimestamp").is_some() {
            return None;
        }
        let name = pod.qualified_name();
        if pod.text("/status/hostIP").is_none() {
            return Some(format!("the pod {name} has no node"));
        }
        self.node_of(pod).map(|node| {
            format!(
                "the pod {name} runs on {node}, which leaves. If the operator keeps that pod, \
                 cordon the pod's node, and delete the pod"
            )
        })
    }

    /// Returns the name of a pod's node, if that node leaves.
    fn node_of(&self, pod: &Object) -> Option<&str> {
        let address = pod.text("/status/hostIP")?;
        let mut nodes = self.0.iter();
        let (name, _) = nodes.find(|(_, own)| own.as_deref() == Some(address))?;
        Some(name)
    }
}

/// Fails unless the data of a database that is about to shrink fits on the nodes that remain.
pub(super) async fn check_room(environment: &Environment, cluster: &Cluster) -> Result<()> {
    let region = &cluster.region;
    let preparation = inferadb_environment::Step::Change(region.clone(), Stage::Prepare);
    let mut changes = environment.changes(region).into_iter();
    let change = changes.find(KeyChange::shrinks_database);
    // After the preparation, the data is already on its way.
    let Some(change) = change.filter(|_| environment.steps(Some(region)).contains(&preparation))
    else {
        return Ok(());
    };
    let [before, after] = [&change.before, &change.after].map(|count| {
        let count = count.as_u64().and_then(|count| count.try_into().ok());
        count.unwrap_or_default()
    });
    let name = &cluster.name;
    let unknown = format!("cannot tell whether the data of {name} fits on {after} nodes");
    let read = async {
        Database::of(&Kubernetes::connect(cluster).await?)
            .storage()
            .await
    };
    let storage = read.await.map_err(|error| error.context(&unknown))?;
    check_shrink(&storage.volumes(), before, after).map_err(|refusal| match refusal {
        NoRoom::Unknown => Error::new(format!("{unknown}: too few storage servers answer"))
            .next("Nothing was changed. Repair the database first."),
        NoRoom::Needs { percent } => Error::new(format!(
            "the data of {name} would fill {percent}% of the volumes on {after} nodes, and the \
             limit is {MAX_PERCENT_AFTER_SHRINK}%"
        ))
        .next(
            "Nothing was changed. Undo the smaller `count`. To shrink later, first raise \
             `database.volume_size`, and apply that alone.",
        ),
    })
}

async fn servers(api: &Kubernetes) -> Result<Vec<Object>> {
    api.pods_with(Some(NAMESPACE), SERVER_LABEL).await
}
