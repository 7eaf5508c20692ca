//! Keeps a roll from taking more nodes out of the ingress load balancer before the new ones receive
//! traffic.
//!
//! Nodes can become ready faster than they pass health checks, so the pool could run out of healthy
//! targets.

use std::collections::BTreeSet;
use std::time::Duration;

use clouds::{Groups, TargetHealth};
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::Instant;

use super::pool::PoolGroups;
use super::wait::Wait;
use crate::cluster::spec::groups::is_outdated;
use crate::diagnostics;

/// How long ready nodes may take to become healthy targets. A load balancer can take minutes to
/// register one.
const HEALTHY_TIMEOUT: Duration = Duration::from_mins(5);

/// What a roll expects of the ingress targets of a pool.
pub(crate) struct ExpectedTargets {
    /// Number of healthy targets before the roll. Without `ingress` or an ingress controller, there
    /// are none.
    count: usize,
    /// Whether each new node becomes a healthy target. With `externalTrafficPolicy: Local`, only
    /// those with a pod of the controller do.
    has_all_new_nodes: bool,
}

impl PoolGroups<'_> {
    pub(crate) async fn expected_targets(
        &self,
        pool: &str,
        groups: &Groups,
    ) -> Result<ExpectedTargets, Diagnostics> {
        Ok(ExpectedTargets {
            count: self.healthy_targets(pool, groups).await?.len(),
            has_all_new_nodes: true,
        })
    }

    /// Waits until the new nodes of a pool are healthy targets. If some are not in time, it is
    /// enough that the pool has as many healthy targets as before. Returns the groups of the last
    /// check.
    pub(crate) async fn wait_for_targets(
        &self,
        pool: &str,
        mut groups: Groups,
        expected: &mut ExpectedTargets,
    ) -> Result<Groups, Diagnostics> {
        // A pool that had no healthy target has no traffic to protect, and may never get one.
        let Some(spec) = self.specs.first().filter(|_| expected.count > 0) else {
            return Ok(groups);
        };
        let mut wait = Wait::new(self, "Waiting for the ingress load balancer");
        let deadline = Instant::now() + HEALTHY_TIMEOUT;
        loop {
            let healthy = self.healthy_targets(pool, &groups).await?;
            let machines: Vec<_> = groups
                .of_pool(pool)
                .flat_map(|group| &group.machines)
                .collect();
            let is_late = Instant::now() >= deadline;
            // Remembered for the rest of the roll. Otherwise, each round would wait five minutes.
            expected.has_all_new_nodes &= !is_late;
            let awaits_new_node = expected.has_all_new_nodes
                && machines.iter().any(|it| {
                    !is_outdated(it, &spec.revision, &spec.machine_types)
                        && !healthy.contains(&it.id)
                });
            if !awaits_new_node && healthy.len() >= expected.count.min(machines.len()) {
                return Ok(groups);
            }
            let status = format!(
                "{} of {} nodes are healthy targets",
                healthy.len(),
                machines.len()
            );
            if is_late {
                return Err(Diagnostic::error(format!(
                    "Pool `{pool}` has lost healthy targets of the ingress load balancer"
                ))
                .detail(format!(
                    "After five minutes, {status}. Before the apply, {} were. Check that the \
                     ingress controller accepts connections on node port 30443 of the new \
                     nodes. Fix the cause first, because the next apply replaces more nodes.",
                    expected.count
                ))
                .into());
            }
            wait.pause(format!("pool `{pool}`: {status}")).await?;
            groups = self.wait_for_nodes(pool).await?;
        }
    }

    /// Returns the IDs of the machines of a pool that are healthy in all its target groups.
    async fn healthy_targets(
        &self,
        pool: &str,
        groups: &Groups,
    ) -> Result<BTreeSet<String>, Diagnostics> {
        let Some(spec) = self
            .specs
            .first()
            .filter(|spec| !spec.target_group_ids.is_empty())
        else {
            return Ok(BTreeSet::new());
        };
        let targets = self.run.cloud().targets(&spec.target_group_ids).await;
        let targets = targets.map_err(|error| {
            diagnostics::apply_error(
                "Cannot read the targets of the ingress load balancer",
                &error,
            )
        })?;
        let ids = groups
            .of_pool(pool)
            .flat_map(|group| &group.machines)
            .map(|machine| machine.id.clone());
        Ok(ids
            .filter(|id| targets.get(id) == Some(&TargetHealth::Healthy))
            .collect())
    }
}
