//! The machines of a cluster: their tags, their IDs and the addresses of their Talos API.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use clouds::{GroupMachine, Machine, MachineRole};
use talos::kubernetes::Node;
use tf_provider::{Diagnostic, Diagnostics};

use super::listed::{
    CUSTOM_INSTALLER_TAG, KERNEL_ARGUMENTS_TAG, RESET_LOSS_TAG, STAGE_TAG, WAITS_AT_TAG,
};

/// Tag of the control-plane machine that bootstraps etcd. It is set before the bootstrap.
pub(crate) const BOOTSTRAP_TAG: &str = "inferadb.com/bootstrap";

/// Tag of all machines. Its value is the config contract, which an import cannot read from the
/// node.
pub(crate) const CONTRACT_TAG: &str = "inferadb.com/contract";

/// Tag of machines with the boot ID in which an installer was started for the next boot. Talos does
/// not tell what the next boot starts: that is in the boot loader's partition. While the boot ID is
/// the same, the node can boot another version or other extensions than it runs.
///
/// After the installer has succeeded, the value is `INSTALLATION@BOOT_ID`.
pub(crate) const INSTALLS_TAG: &str = "inferadb.com/installs";

/// Tag of machines with a [`DiskTag`].
pub(crate) const DISK_TAG: &str = "inferadb.com/disk";

/// Tag of the machine that restores etcd, with the boot ID in which that was requested.
pub(crate) const RESTORE_TAG: &str = "inferadb.com/restores";

/// The tags that an apply sets on existing machines. A change of any other is drift.
pub(crate) const CHANGING_TAGS: [&str; 9] = [
    BOOTSTRAP_TAG,
    CUSTOM_INSTALLER_TAG,
    DISK_TAG,
    INSTALLS_TAG,
    KERNEL_ARGUMENTS_TAG,
    RESET_LOSS_TAG,
    RESTORE_TAG,
    STAGE_TAG,
    WAITS_AT_TAG,
];

/// Keeps evicted pods off the nodes that are drained next, as in kops (`taintAllNeedUpdate` in
/// `pkg/instancegroups/instancegroups.go`).
pub(crate) const OUTDATED_TAINT: &str = "inferadb.com/outdated:PreferNoSchedule";

/// The root disk of a machine, as `SIZE:TYPE@BOOT_ID`.
#[derive(Clone, Copy)]
pub(crate) struct DiskTag<'a> {
    /// In GiB.
    pub(crate) size: u32,
    /// Empty while the disk changes.
    pub(crate) disk_type: &'a str,
    /// The boot in which the disk grew last. Empty if it never has.
    pub(crate) grew_in: &'a str,
}

impl<'a> DiskTag<'a> {
    pub(crate) fn of(tags: &'a BTreeMap<String, String>) -> Option<Self> {
        let (size, rest) = tags.get(DISK_TAG)?.split_once(':')?;
        let (disk_type, grew_in) = rest.split_once('@')?;
        Some(Self {
            size: size.parse().ok()?,
            disk_type,
            grew_in,
        })
    }

    pub(crate) fn value(self) -> String {
        format!("{}:{}@{}", self.size, self.disk_type, self.grew_in)
    }
}

/// Tag of a cluster's first machines, with the settings that a resumed creation cannot change on
/// them.
pub(crate) const CREATED_WITH_TAG: &str = "inferadb.com/created-with";

/// Tag of machines with their number in `node_generations`, unless that is 0.
pub(crate) const GENERATION_TAG: &str = "inferadb.com/generation";

/// Tag of machines with the CAs in their user data, as `GENERATION:FINGERPRINT`, unless
/// `ca_generation` is 0.
pub(crate) const CAS_TAG: &str = "inferadb.com/cas";

/// Returns the generation in [`GENERATION_TAG`] or [`CAS_TAG`].
pub(crate) fn generation_in(tags: &BTreeMap<String, String>, key: &str) -> u32 {
    tags.get(key)
        .and_then(|value| value.split(':').next()?.parse().ok())
        .unwrap_or(0)
}

/// Returns the Kubernetes node of a machine.
pub(crate) fn kubernetes_node<'n>(
    machine: &Machine,
    nodes: &'n BTreeMap<String, Node>,
) -> Option<&'n Node> {
    kubernetes_node_at(&machine.private_ip?.to_string(), nodes)
}

/// Returns the Kubernetes node with a private IP address. The node of a lost machine can have it
/// too, so the one that was ready last counts.
pub(crate) fn kubernetes_node_at<'n>(
    address: &str,
    nodes: &'n BTreeMap<String, Node>,
) -> Option<&'n Node> {
    let candidates = nodes
        .values()
        .filter(|node| node.internal_ips.iter().any(|other| other == address));
    candidates.max_by_key(|node| (node.ready, node.ready_changed_at))
}

/// Returns [`kubernetes_node_at`] for all addresses.
pub(crate) fn kubernetes_nodes_by_address(
    nodes: &BTreeMap<String, Node>,
) -> BTreeMap<Ipv4Addr, &Node> {
    let mut sorted: Vec<&Node> = nodes.values().collect();
    sorted.sort_by_key(|node| (node.ready, node.ready_changed_at));
    let mut index = BTreeMap::new();
    for node in sorted {
        index.extend(
            node.internal_ips
                .iter()
                .filter_map(|address| Some((address.parse::<Ipv4Addr>().ok()?, node))),
        );
    }
    index
}

/// Returns the address of a node's Talos API: the published one on Docker, otherwise the public or
/// the private IP address.
pub(crate) fn talos_address(machine: &Machine) -> Option<String> {
    let ip = || {
        machine
            .public_ip
            .or(machine.private_ip)
            .map(|address| address.to_string())
    };
    machine.talos_address.clone().or_else(ip)
}

/// Returns the Talos API addresses of all nodes with a role.
pub(crate) fn talos_addresses<'m>(
    machines: impl IntoIterator<Item = &'m Machine>,
    role: MachineRole,
) -> Vec<String> {
    machines
        .into_iter()
        .filter(|machine| machine.role == role)
        .filter_map(talos_address)
        .collect()
}

/// Returns the Talos API address of a node, or an error if it has none.
pub(crate) fn require_address(machine: &Machine) -> Result<String, Diagnostics> {
    talos_address(machine).ok_or_else(|| {
        Diagnostic::error(format!("Instance `{}` has no IP address", machine.id))
            .detail(
                "It is stopped, or has lost its network interface. Start or delete it, then \
                 apply again.",
            )
            .into()
    })
}

/// Returns the Kubernetes node of a machine that a group has launched.
pub(crate) fn launched_node<'n>(
    machine: &GroupMachine,
    nodes: &'n BTreeMap<String, Node>,
) -> Option<&'n Node> {
    kubernetes_node_at(&machine.private_ip?.to_string(), nodes)
}
