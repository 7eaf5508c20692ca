//! Replaces and deletes the nodes of groups. A node leaves in this order: detach it from its group,
//! wait for the node that the group launches instead, drain it, terminate it, delete its Node
//! object. The cloud lists detached instances, so the next apply resumes at any step.

use std::collections::BTreeSet;

use clouds::{Group, GroupMachine, Groups, Replacement};
use talos::lifecycle::Drained;
use tf_provider::{Diagnostic, Diagnostics};

use super::pool::PoolGroups;
use super::wait::Wait;
use crate::cluster::access::machines::{OUTDATED_TAINT, launched_node};
use crate::cluster::execute::errors::{health_check_error, lifecycle_error};
use crate::cluster::spec::groups::{is_outdated, surplus};
use crate::diagnostics;

/// Rounds of a roll besides those that its nodes need, for instances that were launching or
/// interrupted at the wrong moment.
const SPARE_ROUNDS: usize = 20;

impl PoolGroups<'_> {
    /// Deletes the surplus nodes of a pool, and replaces the outdated ones, up to `max_surge` at a
    /// time.
    pub(crate) async fn roll(&self, pool: &str, max_surge: usize) -> Result<(), Diagnostics> {
        // No node leaves while the pool is short of ready nodes. Its pods might find no room.
        let mut groups = self.wait_for_nodes(pool).await?;
        self.taint_outdated(pool, &groups).await?;
        let mut expected = self.expected_targets(pool, &groups).await?;
        // Each node needs a round to be detached, and one to be deleted. Without a limit, the roll
        // would never end if something else kept making the group launch outdated nodes.
        let nodes: usize = groups.of_pool(pool).map(|group| group.machines.len()).sum();
        for _ in 0..2 * nodes + SPARE_ROUNDS {
            // Wait for the targets only after the drains. A new node may become a healthy target
            // only with the pods that they evict, so an earlier wait would time out.
            if !groups.detached.iter().any(|machine| machine.pool == pool) {
                groups = Box::pin(self.wait_for_targets(pool, groups, &mut expected)).await?;
            }
            let detached: Vec<&GroupMachine> = groups
                .detached
                .iter()
                .filter(|machine| machine.pool == pool)
                .collect();
            for machine in &detached {
                self.delete_node(machine).await?;
            }
            let mut replaced = Vec::new();
            // The next nodes are detached only when the last ones are gone, to stay within
            // `max_surge`.
            if detached.is_empty() {
                let Some(ids) = self
                    .detach_next(groups.of_pool(pool).collect(), max_surge)
                    .await?
                else {
                    return Ok(());
                };
                replaced = ids;
            }
            // The next round drains the detached nodes, so their replacements have to be ready
            // first.
            let before = std::mem::replace(&mut groups, self.wait_for_nodes(pool).await?);
            check_replacements(pool, &replaced, &before, &groups)?;
        }
        Err(Diagnostic::error(format!("Pool `{pool}` keeps getting outdated nodes"))
            .detail("Check that nothing else changes its groups or their templates. Then apply again.")
            .into())
    }

    /// Taints the outdated nodes of a pool. Removes the taint from the others, which have it if a
    /// failed change was reverted.
    pub(crate) async fn taint_outdated(
        &self,
        pool: &str,
        groups: &Groups,
    ) -> Result<(), Diagnostics> {
        let Some(spec) = self.specs.first() else {
            return Ok(());
        };
        let machines = groups.of_pool(pool).flat_map(|group| &group.machines);
        let is_leaving = |machine| is_outdated(machine, &spec.revision, &spec.machine_types);
        self.taint(machines.map(|it| (it, is_leaving(it))).collect())
            .await
    }

    /// Taints the nodes of those machines that leave, and removes the taint from the others.
    pub(crate) async fn taint(
        &self,
        machines: Vec<(&GroupMachine, bool)>,
    ) -> Result<(), Diagnostics> {
        let nodes = self
            .operation
            .list_kubernetes_nodes()
            .await
            .map_err(lifecycle_error)?;
        let taint = [OUTDATED_TAINT.to_owned()];
        for (machine, is_leaving) in machines {
            let Some(node) = launched_node(machine, &nodes) else {
                continue;
            };
            let planned: &[String] = if is_leaving { &taint } else { &[] };
            self.operation
                .replace_taints(&node.name, &taint, planned)
                .await
                .map_err(lifecycle_error)?;
        }
        Ok(())
    }

    /// Detaches up to `limit` surplus or outdated machines. Returns the IDs of those that need a
    /// replacement, or `None` if it detached none.
    async fn detach_next(
        &self,
        groups: Vec<&Group>,
        limit: usize,
    ) -> Result<Option<Vec<String>>, Diagnostics> {
        let mut remaining = limit;
        let mut replaced = Vec::new();
        for spec in &self.specs {
            let Some(group) = groups.iter().find(|group| group.zone == spec.machine.zone) else {
                continue;
            };
            let (outdated, mut current): (Vec<&GroupMachine>, Vec<&GroupMachine>) = group
                .machines
                .iter()
                .partition(|machine| is_outdated(machine, &spec.revision, &spec.machine_types));
            let (count, replacement) = match surplus(group, spec.size.max) {
                0 => (outdated.len(), Replacement::Launch),
                surplus => (surplus, Replacement::None),
            };
            // Cordoned nodes go first. Otherwise, a group that shrinks could be left with only
            // nodes that take no pods.
            if replacement == Replacement::None {
                let nodes = self
                    .operation
                    .list_kubernetes_nodes()
                    .await
                    .map_err(lifecycle_error)?;
                current.sort_by_cached_key(|it| {
                    launched_node(it, &nodes).is_some_and(|node| !node.unschedulable)
                });
            }
            // The group's maximum was left high enough for its surplus machines, so that the cloud
            // would not terminate them without a drain. They are gone, so it can be lowered now.
            if replacement == Replacement::Launch && group.size != spec.size {
                self.apply(spec).await?;
            }
            let ids: Vec<String> = outdated
                .iter()
                .chain(&current)
                .take(count.min(remaining))
                .map(|it| it.id.clone())
                .collect();
            if !ids.is_empty() {
                self.detach(group, &ids, replacement).await?;
                remaining -= ids.len();
            }
            if replacement == Replacement::Launch {
                replaced.extend(ids);
            }
        }
        Ok((remaining < limit).then_some(replaced))
    }

    /// Drains and deletes all nodes of a group that is no longer planned, `batch` at a time.
    pub(crate) async fn empty(&self, group: &Group, batch: usize) -> Result<(), Diagnostics> {
        let summary = format!("Cannot delete pool `{}` in `{}`", group.pool, group.zone);
        // First, because the minimum size or the autoscaler would otherwise replace the nodes that
        // leave.
        self.run
            .group_api()?
            .close_group(group)
            .await
            .map_err(|error| diagnostics::apply_error(&summary, &error))?;
        let mut wait = Wait::new(self, "Deleting the nodes of a pool");
        loop {
            let groups = self.run.groups().await?;
            let Some(group) = groups.groups.iter().find(|other| other.id == group.id) else {
                return Ok(());
            };
            for machine in groups
                .detached
                .iter()
                .filter(|machine| machine.pool == group.pool)
            {
                self.delete_node(machine).await?;
            }
            // Deleting the group terminates its machines without a drain, so none may be left.
            if group.machines.is_empty() && group.detaching == 0 {
                return Ok(());
            }
            let in_service = group
                .machines
                .iter()
                .filter(|machine| machine.is_in_service);
            let ids: Vec<String> = in_service
                .take(batch)
                .map(|machine| machine.id.clone())
                .collect();
            if group.detaching == 0 && !ids.is_empty() {
                self.detach(group, &ids, Replacement::None).await?;
            }
            wait.pause(format!(
                "pool `{}`: instances left in `{}`: {}",
                group.pool,
                group.zone,
                group.machines.len()
            ))
            .await?;
        }
    }

    /// Drains a detached machine, terminates it, and deletes its Kubernetes node.
    pub(crate) async fn delete_node(&self, machine: &GroupMachine) -> Result<(), Diagnostics> {
        tracing::info!(
            pool = machine.pool,
            instance = machine.id,
            "draining the node to delete it"
        );
        let nodes = self
            .operation
            .list_kubernetes_nodes()
            .await
            .map_err(lifecycle_error)?;
        let node = launched_node(machine, &nodes);
        // A node that is down or drained can be the reason why a check fails.
        if node.is_some_and(|node| node.ready && !node.cordoned_by_drain) {
            let checks = &self.run.spec.health_checks;
            Box::pin(self.operation.wait_for_health_checks(checks))
                .await
                .map_err(health_check_error)?;
        }
        let mut drained = None;
        if let Some(node) = node
            && let Drained::Empty { uid } | Drained::Dead { uid, .. } = self
                .operation
                .drain(&node.name)
                .await
                .map_err(lifecycle_error)?
        {
            drained = Some((&node.name, uid));
        }
        let terminated = self
            .run
            .cloud()
            .terminate_machines(std::slice::from_ref(&machine.id))
            .await;
        let summary = format!(
            "Cannot delete instance `{}` of pool `{}`",
            machine.id, machine.pool
        );
        terminated.map_err(|error| diagnostics::apply_error(&summary, &error))?;
        // Only after the termination. Otherwise, the kubelet could register the node again.
        match drained {
            Some((name, uid)) => self
                .operation
                .delete_kubernetes_node(name, &uid)
                .await
                .map_err(lifecycle_error),
            None => Ok(()),
        }
    }
}

/// Fails if a pool got fewer new nodes than it has detached. The cluster autoscaler shrinks a group
/// whose instances do not launch or register (`DeleteInstances` in
/// `cloudprovider/aws/auto_scaling_groups.go` in kubernetes/autoscaler), and then the group looks
/// complete.
fn check_replacements(
    pool: &str,
    replaced: &[String],
    before: &Groups,
    after: &Groups,
) -> Result<(), Diagnostics> {
    let ids = |groups: &Groups| -> BTreeSet<String> {
        groups
            .of_pool(pool)
            .flat_map(|group| &group.machines)
            .map(|machine| machine.id.clone())
            .collect()
    };
    let launched = ids(after).difference(&ids(before)).count();
    if launched
        >= after
            .detached
            .iter()
            .filter(|machine| replaced.contains(&machine.id))
            .count()
    {
        return Ok(());
    }
    Err(Diagnostic::error(format!(
        "Pool `{pool}` shrank before its new nodes were ready"
    ))
    .detail(
        "The old nodes still run. The cluster autoscaler shrinks a group whose instances do \
         not launch or do not register. Check its log and the activity history of the pool's \
         groups. Fix the cause first, because the next apply drains the nodes that this one \
         has detached.",
    )
    .into())
}
