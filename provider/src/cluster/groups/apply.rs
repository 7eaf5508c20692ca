//! Creates and updates the groups of a cluster, in two steps: [`apply_groups`] adds nodes, and [`AppliedGroups::finish`] replaces
//! and deletes them. In between, the apply scales the other pools, so that pods always have a place to go.

use std::collections::{BTreeMap, BTreeSet};

use clouds::{GroupSpec, Groups};
use futures_util::future::try_join_all;
use talos::kubernetes::Node;
use talos::lifecycle::{NodeReadiness, Operation};
use tf_provider::{Diagnostic, Diagnostics};

use super::{DesiredGroup, GROUP_LABEL, desired_groups, is_outdated, node_template, revision, surplus};
use crate::cluster::cluster_context::{ClusterContext, lifecycle_error};
use crate::cluster::model::ClusterModel;
use crate::diagnostics;

/// The groups of a cluster after they have got their planned settings.
pub(in crate::cluster) struct AppliedGroups<'a> {
    pub(super) cluster_context: &'a ClusterContext<'a>,
    pub(super) operation: Operation<'static>,
    pub(super) readiness: NodeReadiness,
    /// The planned groups by pool.
    pub(super) specs: BTreeMap<String, Vec<GroupSpec>>,
    /// The pools whose nodes the apply waits for. Otherwise, a shortage of Spot Instances would block all other changes.
    changed: Vec<String>,
    /// Whether there is nothing to do, because the cluster neither has nor had groups.
    is_unused: bool,
}

/// Creates and updates all planned groups, and waits until their nodes are ready. From now on, they launch nodes with the planned
/// versions, so all API servers must already run the planned Kubernetes version. `prior` is `None` for a new cluster.
pub(in crate::cluster) async fn apply_groups<'a>(
    cluster_context: &'a ClusterContext<'a>,
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    deadline: std::time::Instant,
) -> Result<AppliedGroups<'a>, Diagnostics> {
    let planned = desired_groups(plan).ok_or_else(|| Diagnostic::error("The worker pools are unknown during the apply").bug())?;
    let before = prior.and_then(desired_groups).unwrap_or_default();
    let existing = cluster_context.groups().await?;
    let mut applied = AppliedGroups {
        cluster_context,
        operation: cluster_context.operation(deadline)?,
        readiness: NodeReadiness::with_cni(cluster_context.installs_cni()?),
        specs: BTreeMap::new(),
        changed: Vec::new(),
        is_unused: planned.is_empty() && before.is_empty() && existing.groups.is_empty() && existing.detached.is_empty(),
    };
    for (pool, desired) in &planned {
        let specs = specs(cluster_context, plan, desired).await?;
        // From the state, because an interrupted apply may have changed the groups without getting their nodes.
        let grows = before.get(pool).is_none_or(|old| old.size.min < desired.size.min || old.node.zones != desired.node.zones);
        if grows || needs_other_nodes(&existing, pool, &specs) {
            applied.changed.push(pool.clone());
        }
        applied.specs.insert(pool.clone(), specs);
    }
    let all: Vec<_> = applied.specs.values().flatten().map(|spec| applied.apply(spec)).collect();
    try_join_all(all).await?;
    for pool in &applied.changed {
        applied.wait_for_nodes(pool).await?;
    }
    Ok(applied)
}

/// Returns whether the apply adds, replaces or deletes nodes of a pool.
fn needs_other_nodes(existing: &Groups, pool: &str, specs: &[GroupSpec]) -> bool {
    let stays = |spec: &GroupSpec| {
        existing.of_pool(pool).find(|group| group.zone == spec.machine.zone).is_some_and(|group| {
            let has_outdated = group.machines.iter().any(|machine| is_outdated(machine, &spec.revision, &spec.machine_types));
            group.revision == spec.revision
                && group.size.min >= spec.size.min
                && surplus(group, spec.size.max) + group.detaching == 0
                && !has_outdated
        })
    };
    !specs.iter().all(stays) || existing.detached.iter().any(|machine| machine.pool == pool)
}

/// Returns the groups of a pool: one for each of its zones that offers its machine type.
async fn specs(
    cluster_context: &ClusterContext<'_>,
    plan: &ClusterModel,
    desired: &DesiredGroup,
) -> Result<Vec<GroupSpec>, Diagnostics> {
    let machines = cluster_context.group_machine_specs(plan, &desired.node).await?;
    let zones: Vec<String> = machines.iter().map(|machine| machine.zone.clone()).collect();
    let region_context = cluster_context.region_context;
    let ingress = region_context.region.ingress.as_ref().filter(|_| plan.ingress.known() == Some(&true));
    let revision = revision(plan, cluster_context.configs, &desired.node)?;
    let node_template = desired.is_autoscaled.then(|| node_template(cluster_context.configs, &desired.node)).transpose()?;
    let specs = machines.into_iter().map(|machine| {
        let part = desired.in_zone(&machine.zone, &zones);
        GroupSpec {
            machine,
            revision: revision.clone(),
            pool_zones: zones.clone(),
            machine_types: desired.machine_types(region_context.region_id.cloud_region.provider_type),
            size: part.size,
            initial_size: part.initial_size,
            spot: part.spot,
            node_template: node_template.clone(),
            target_group_ids: ingress.map(|ingress| ingress.target_group_ids.clone()).unwrap_or_default(),
            role: plan.autoscaling_role_arn.known().cloned(),
        }
    });
    Ok(specs.collect())
}

impl ClusterContext<'_> {
    /// Returns the cluster's groups as they are now.
    pub(in crate::cluster) async fn groups(&self) -> Result<Groups, Diagnostics> {
        let groups = self.cloud().current_groups(&self.cluster.anchor_id).await;
        groups.map_err(|error| diagnostics::apply_error("Cannot read the spot and autoscaling pools", &error).into())
    }
}

impl AppliedGroups<'_> {
    /// Returns one planned group of a pool, for the settings that all its groups share.
    pub(super) fn any_spec(&self, pool: &str) -> Option<&GroupSpec> {
        self.specs.get(pool)?.first()
    }

    pub(super) async fn apply(&self, spec: &GroupSpec) -> Result<(), Diagnostics> {
        let (pool, zone) = (&spec.machine.pool, &spec.machine.zone);
        let applied = self.cluster_context.cloud().apply_group(&self.cluster_context.cluster_ref(), spec).await;
        applied.map_err(|error| {
            diagnostics::apply_error(&format!("Cannot create or update pool `{pool}` in `{zone}`"), &error).into()
        })
    }

    /// Replaces outdated nodes, drains and deletes surplus ones, and deletes the groups that are no longer planned.
    pub(in crate::cluster) async fn finish(self, prior: Option<&ClusterModel>, plan: &ClusterModel) -> Result<(), Diagnostics> {
        let max_surge = |pool: &str| {
            let block = plan.pool(pool).or_else(|| prior?.pool(pool));
            block.and_then(|block| usize::try_from(*block.max_surge.known()?).ok()).unwrap_or(1)
        };
        let kept: BTreeSet<(String, String)> =
            self.specs.values().flatten().map(|spec| (spec.machine.pool.clone(), spec.machine.zone.clone())).collect();
        if !self.is_unused {
            for pool in &self.changed {
                self.roll(pool, max_surge(pool)).await?;
            }
            let existing = self.cluster_context.groups().await?;
            for group in existing.groups.iter().filter(|group| !kept.contains(&(group.pool.clone(), group.zone.clone()))) {
                self.empty(group, max_surge(&group.pool)).await?;
            }
            // Their pool no longer has groups.
            for machine in &self.cluster_context.groups().await?.detached {
                self.delete_node(machine).await?;
            }
        }
        // Also without groups, because an interrupted apply can leave a launch template.
        let deleted = self.cluster_context.cloud().delete_groups_except(&self.cluster_context.cluster_ref(), &kept).await;
        deleted.map_err(|error| diagnostics::apply_error("Cannot delete the groups of removed pools", &error))?;
        if self.is_unused { Ok(()) } else { self.delete_lost_nodes().await }
    }

    /// Deletes the Kubernetes nodes of instances that no longer exist, in case no cloud controller does it.
    async fn delete_lost_nodes(&self) -> Result<(), Diagnostics> {
        // List the nodes before the instances. Otherwise, a node that has just joined would look lost.
        let nodes = self.operation.list_kubernetes_nodes().await.map_err(lifecycle_error)?;
        let addresses: BTreeSet<String> =
            self.cluster_context.groups().await?.addresses.iter().map(ToString::to_string).collect();
        let is_lost = |node: &&Node| {
            // Until the cloud controller has initialized a node, it can lack its address.
            let has_other_address = !node.internal_ips.is_empty() && !node.internal_ips.iter().any(|it| addresses.contains(it));
            node.labels.contains_key(GROUP_LABEL) && has_other_address
        };
        for node in nodes.values().filter(is_lost) {
            tracing::info!(node = node.name, "deleting the Kubernetes node of an instance that no longer exists");
            self.operation.delete_kubernetes_node(&node.name, &node.uid).await.map_err(lifecycle_error)?;
        }
        Ok(())
    }
}
