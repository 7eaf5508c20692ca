//! The spec in the planner's terms.

use std::collections::{BTreeMap, BTreeSet};

use clouds::GroupSize;
use planner::PoolName;
use talos::config::Component;
use tf_provider::Diagnostic;

use super::cluster::Spec;
use super::nodes::DesiredNode;

/// The zones that new nodes can be created in, by pool.
pub(crate) type Zones = BTreeMap<PoolName, Vec<String>>;

impl DesiredNode {
    pub(crate) fn pool_name(&self) -> PoolName {
        if self.is_control_plane() {
            PoolName::ControlPlane
        } else {
            PoolName::Workers(self.pool.clone())
        }
    }
}

/// Converts a version of Talos or Kubernetes.
pub(crate) fn semver(version: &impl ToString) -> Result<planner::Version, Diagnostic> {
    let text = version.to_string();
    text.trim_start_matches('v').parse().map_err(|error| {
        Diagnostic::error(format!("`{text}` is not a semantic version"))
            .detail(format!("{error}. Use the version of a release."))
    })
}

pub(crate) fn talos_component(component: planner::Component) -> Component {
    match component {
        planner::Component::ApiServer => Component::ApiServer,
        planner::Component::ControllerManager => Component::ControllerManager,
        planner::Component::Scheduler => Component::Scheduler,
        planner::Component::Proxy => Component::Proxy,
        planner::Component::Kubelet => Component::Kubelet,
    }
}

impl Spec {
    /// Returns at least one node of the control plane, and of each pool that can have nodes.
    pub(crate) fn first_nodes(&self) -> impl Iterator<Item = &DesiredNode> {
        self.nodes
            .values()
            .filter(|node| node.is_sample())
            .chain(self.groups.values().map(|group| &group.node))
    }

    pub(crate) fn for_planner(&self, zones: &Zones) -> Result<planner::Spec, Diagnostic> {
        let zones_of =
            |node: &DesiredNode| zones.get(&node.pool_name()).cloned().unwrap_or_default();
        let mut pools = BTreeMap::new();
        for (name, node) in &self.nodes {
            let rollout = self.rollouts.get(&node.pool);
            let talos = node.talos_version.as_ref().map(semver).transpose()?;
            let pool = pools
                .entry(node.pool_name())
                .or_insert_with(|| planner::Pool {
                    indexes: BTreeSet::new(),
                    machine_type: self.machine_type(node).to_owned(),
                    talos,
                    extensions: BTreeMap::new(),
                    listed_zones: (!node.zones.is_empty()).then(|| node.zones.clone()),
                    zones: zones_of(node),
                    max_surge: rollout.map_or(1, |rollout| rollout.max_surge),
                    max_unavailable: rollout.map_or(1, |rollout| rollout.max_unavailable),
                    generations: BTreeMap::new(),
                });
            pool.indexes.insert(node.index);
            let installation = self.installation_of_node(&node.pool, name);
            pool.extensions
                .insert(node.index, installation.describe_extensions());
            pool.generations.extend(
                self.node_generations
                    .get(name)
                    .map(|generation| (node.index, *generation)),
            );
        }
        let group_pools = self.groups.iter().map(|(name, group)| {
            let zones = zones_of(&group.node);
            let limits = |zone: &String| {
                let GroupSize { min, max } = group.in_zone(zone, &zones).size;
                (zone.clone(), planner::Limits { min, max })
            };
            (
                name.clone(),
                planner::GroupPool {
                    zones: zones.iter().map(limits).collect(),
                    initial_size: group.initial_size,
                },
            )
        });
        let newest = self
            .first_nodes()
            .filter_map(|node| node.talos_version.as_ref())
            .fold(self.talos_version(), Ord::max);
        Ok(planner::Spec {
            talos: semver(self.talos_version())?,
            kubernetes: semver(self.kubernetes_version())?,
            oldest_kubernetes: newest.kubernetes_minors().0.into(),
            pools,
            group_pools: group_pools.collect(),
            ingress: self.ingress,
            takes_snapshots: self.snapshots.is_some(),
            rebuilds_machines: self.rebuilds_machines(),
            reattaches_machines: self.reattaches_machines(),
            lists_machines: self.lists_machines(),
        })
    }
}
