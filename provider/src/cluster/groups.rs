//! Spot and autoscaling pools. The cloud launches their nodes in one group per zone, so they are not in `nodes`.
//!
//! | module | content |
//! | --- | --- |
//! | `desired` | the groups that a configuration asks for |
//! | `apply` | creates and updates them. Start here |
//! | `roll`, `wait` | replace and delete their nodes, and wait for new ones |
//! | `ingress` | waits until new nodes receive traffic, before the next ones are replaced |
//! | `drift` | what a refresh reports |

mod apply;
mod desired;
mod drift;
mod ingress;
mod roll;
mod wait;

use std::collections::BTreeMap;

use clouds::{Group, GroupMachine};
use talos::kubernetes::Node;

pub(super) use self::apply::{AppliedGroups, apply_groups};
pub(super) use self::desired::{DesiredGroup, GROUP_LABEL, SPOT_LABEL, SPOT_TAINT, desired_groups, node_template, revision};
pub(super) use self::drift::add_drift;
use super::machines::kubernetes_node_at;

/// Returns the Kubernetes node of a machine.
pub(super) fn kubernetes_node<'n>(machine: &GroupMachine, nodes: &'n BTreeMap<String, Node>) -> Option<&'n Node> {
    kubernetes_node_at(&machine.private_ip?.to_string(), nodes)
}

/// Returns whether a machine differs from those that have this revision and one of these types.
fn is_outdated(machine: &GroupMachine, revision: &str, machine_types: &[String]) -> bool {
    machine.revision != revision || !machine_types.contains(&machine.machine_type)
}

/// Returns how many machines a group has above a maximum. One that replaces another for a while does not count.
fn surplus(group: &Group, max: u32) -> usize {
    group.machines.len().min(group.desired as usize).saturating_sub(max as usize)
}
