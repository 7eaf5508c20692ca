//! The volumes and disruption budgets of a cluster, with the machines that they depend on.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use clouds::{Groups, Machine};
use serde::{Deserialize, Serialize};
use talos::kubernetes::{Node, VolumeNodes, Workloads};

use crate::cluster::spec::machine_config::ZONE_LABEL;

pub(super) type Labels = BTreeMap<String, String>;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct WorkloadFacts {
    pub(super) objects: Workloads,
    /// The machines with local volumes or blocked pods, by their names in Kubernetes.
    pub(super) hosts: BTreeMap<String, HostFacts>,
    /// The labels of each pool's nodes, as far as volumes and their pods select by them.
    pub(super) labels: BTreeMap<String, BTreeSet<Labels>>,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) enum HostFacts {
    Named(String),
    Launched {
        pool: String,
        zone: String,
        revision: String,
        machine_type: String,
        is_detached: bool,
    },
}

impl WorkloadFacts {
    pub(super) fn new(
        objects: Workloads,
        machines: &[Machine],
        groups: &Groups,
        nodes: &BTreeMap<Ipv4Addr, &Node>,
    ) -> Self {
        let mut names: BTreeSet<&String> = objects.budgets.values().flatten().collect();
        let mut keys = BTreeSet::new();
        for (_, usable) in &objects.volumes {
            match usable {
                VolumeNodes::Local(local) => names.extend(local),
                VolumeNodes::Workers(constraints) | VolumeNodes::All(constraints) => {
                    keys.extend(constraints.requirements().map(|it| &it.key));
                }
            }
        }
        let named = machines.iter().filter_map(|machine| {
            Some((
                nodes.get(&machine.private_ip?)?,
                &machine.pool,
                HostFacts::Named(machine.id.clone()),
            ))
        });
        let members = groups
            .groups
            .iter()
            .flat_map(|group| group.machines.iter().map(|it| (it, Some(&group.zone))));
        let detached = groups.detached.iter().map(|machine| (machine, None));
        let launched = members.chain(detached).filter_map(|(machine, group_zone)| {
            let node = nodes.get(&machine.private_ip?)?;
            let host = HostFacts::Launched {
                pool: machine.pool.clone(),
                zone: group_zone.or(node.labels.get(ZONE_LABEL))?.clone(),
                revision: machine.revision.clone(),
                machine_type: machine.machine_type.clone(),
                is_detached: group_zone.is_none(),
            };
            Some((node, &machine.pool, host))
        });
        let mut facts = Self::default();
        for (node, pool, host) in named.chain(launched) {
            if names.contains(&node.name) {
                facts.hosts.insert(node.name.clone(), host);
            }
            let labels = keys
                .iter()
                .filter_map(|key| Some(((*key).clone(), node.labels.get(*key)?.clone())));
            facts
                .labels
                .entry(pool.clone())
                .or_default()
                .insert(labels.collect());
        }
        Self { objects, ..facts }
    }
}
