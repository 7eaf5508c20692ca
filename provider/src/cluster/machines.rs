//! The machines of a cluster: their tags, their IDs and the addresses of their Talos API.

use std::collections::BTreeMap;

use clouds::{Machine, MachineRole, MachineStatus};
use talos::kubernetes::Node;
use tf_provider::{Diagnostic, Diagnostics};

/// Tag of the control-plane machine that bootstraps etcd. It is set before the bootstrap.
pub(super) const BOOTSTRAP_TAG: &str = "inferadb.com/bootstrap";

/// Tag of all machines. Its value is the config contract, which an import cannot read from the node.
pub(super) const CONTRACT_TAG: &str = "inferadb.com/contract";

/// Machines by node name, or by ID if there are several with the same name.
pub(super) type Machines = BTreeMap<String, Machine>;

/// Returns the IDs of the running machines with a role. Load balancers refuse stopped ones.
pub(super) fn running_machine_ids(machines: &Machines, role: MachineRole) -> Vec<String> {
    let running = machines.values().filter(|machine| machine.role == role && machine.status == MachineStatus::Running);
    running.map(|machine| machine.id.clone()).collect()
}

/// Returns machines by ID, for a cluster in which two of them have the same name because one replaces the other.
pub(super) fn by_id<'m>(machines: impl IntoIterator<Item = &'m Machine>) -> Machines {
    machines.into_iter().map(|machine| (machine.id.clone(), machine.clone())).collect()
}

/// Returns the Kubernetes node of a machine.
pub(super) fn kubernetes_node<'n>(machine: &Machine, nodes: &'n BTreeMap<String, Node>) -> Option<&'n Node> {
    kubernetes_node_at(&machine.private_ip?.to_string(), nodes)
}

/// Returns the Kubernetes node with a private IP address. The node of a lost machine can have it too, so the one that was ready
/// last counts.
pub(super) fn kubernetes_node_at<'n>(address: &str, nodes: &'n BTreeMap<String, Node>) -> Option<&'n Node> {
    let candidates = nodes.values().filter(|node| node.internal_ips.iter().any(|other| other == address));
    candidates.max_by_key(|node| (node.ready, node.ready_changed_at))
}

/// Returns the address of a node's Talos API: the published one on Docker, otherwise the public or the private IP address.
pub(super) fn talos_address(machine: &Machine) -> Option<String> {
    let ip = || machine.public_ip.or(machine.private_ip).map(|address| address.to_string());
    machine.talos_address.clone().or_else(ip)
}

/// Returns the Talos API addresses of all nodes with a role.
pub(crate) fn talos_addresses<'m>(machines: impl IntoIterator<Item = &'m Machine>, role: MachineRole) -> Vec<String> {
    machines.into_iter().filter(|machine| machine.role == role).filter_map(talos_address).collect()
}

/// Returns the Talos API address of a node, or an error if it has none.
pub(super) fn require_address(machine: &Machine) -> Result<String, Diagnostics> {
    talos_address(machine).ok_or_else(|| {
        Diagnostic::error(format!("Instance `{}` has no IP address", machine.id))
            .detail("It is stopped, or has lost its network interface. Start or delete it, then apply again.")
            .into()
    })
}
