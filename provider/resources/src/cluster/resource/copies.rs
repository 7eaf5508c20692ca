//! Machines that have the tags of a node but are another machine.
//!
//! The machine in the state is the node. Others that the provider has created are spares: an
//! interrupted apply left them while it replaced the node, and the next apply uses or deletes them.
//! Copies, such as restored backups, are reported and left alone: they are never adopted or
//! deleted.

use clouds::{ClusterState, Machine, MachineCopy};
use tf_provider::{Diagnostic, Value};

use crate::cluster::model::ClusterModel;

/// The end of the sentence about a copy in `drift`. The next apply does not revert such entries.
const NOT_THE_NODE: &str = "but is not that node";

/// Separates the machines of a cluster into its nodes and spares.
pub(super) fn select_nodes(
    machines: Vec<Machine>,
    state: &ClusterModel,
) -> (Vec<Machine>, Vec<Machine>) {
    let is_in_state = |machine: &Machine| {
        state
            .node(&machine.name())
            .is_some_and(|node| node.instance_id.as_str() == Some(&machine.id))
    };
    let mut nodes: Vec<Machine> = Vec::new();
    let mut spares = Vec::new();
    let mut positions = std::collections::HashMap::new();
    for machine in machines {
        let position = *positions.entry(machine.name()).or_insert(nodes.len());
        match nodes.get_mut(position) {
            None => nodes.push(machine),
            Some(node) => {
                spares.push(if is_in_state(&machine) {
                    std::mem::replace(node, machine)
                } else {
                    machine
                });
            }
        }
    }
    (nodes, spares)
}

/// Returns `drift` after a refresh: what the next apply reverts or completes, and the copies.
pub(super) fn drift(cluster: &ClusterState, spares: &[Machine]) -> Value<Vec<Value<String>>> {
    let spares = spares.iter().map(|spare| {
        format!(
            "The replacement of node `{}` by `{}` was interrupted",
            spare.name(),
            spare.id
        )
    });
    let copies = cluster.copies.iter().map(|copy| {
        format!(
            "`{}` has the tags of node `{}` {NOT_THE_NODE}",
            copy.id, copy.node
        )
    });
    Value::Known(
        cluster
            .drift
            .iter()
            .cloned()
            .chain(spares)
            .chain(copies)
            .map(Value::Known)
            .collect(),
    )
}

/// Returns what is left of `drift` after the next apply.
pub(super) fn remaining_drift(prior: &Value<Vec<Value<String>>>) -> Value<Vec<Value<String>>> {
    let remains = |text: &&Value<String>| {
        text.as_str()
            .is_some_and(|text| text.ends_with(NOT_THE_NODE))
    };
    Value::Known(
        prior
            .known()
            .into_iter()
            .flatten()
            .filter(remains)
            .cloned()
            .collect(),
    )
}

/// Returns the warning about copies, or `None` if there are none.
pub(super) fn warning(cluster: &str, copies: &[MachineCopy]) -> Option<Diagnostic> {
    if copies.is_empty() {
        return None;
    }
    let list: Vec<String> = copies
        .iter()
        .map(|copy| format!("- `{}` has the tags of `{}`", copy.id, copy.node))
        .collect();
    Some(
        Diagnostic::warning(format!("Copies of nodes of cluster `{cluster}` exist")).detail(
            format!(
                "{}\n\nThe provider neither uses nor deletes them. If a copy runs, it may join \
                 the cluster with the identity of the node. Delete it if you do not need it. \
                 Otherwise, remove its tags that start with `{}`.",
                list.join("\n"),
                clouds::TAG_PREFIX,
            ),
        ),
    )
}
