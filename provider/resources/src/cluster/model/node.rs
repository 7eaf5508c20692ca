//! The entries of `nodes`.

use clouds::{Machine, MachineRole};
use tf_provider::{Object, Value};

use crate::values::non_empty;

/// A node of a cluster.
#[derive(Object, Clone, PartialEq)]
pub(crate) struct Node {
    /// `control-plane` or `worker`.
    pub(crate) role: Value<String>,
    /// Name of the worker pool. Null for control-plane nodes.
    pub(crate) pool: Value<String>,
    /// Machine type of the cloud. Null on `metal`.
    pub(crate) machine_type: Value<String>,
    /// Availability zone.
    pub(crate) zone: Value<String>,
    /// ID of the instance or container.
    pub(crate) instance_id: Value<String>,
    /// IP address in the region's network. Null while the instance is stopped.
    pub(crate) private_ip: Value<String>,
    /// Public IP address. Null in a private region.
    pub(crate) public_ip: Value<String>,
    /// Talos version that the node runs.
    pub(crate) talos_version: Value<String>,
    /// ID of the schematic that the node runs. Null for the official images.
    pub(crate) schematic_id: Value<String>,
    /// Fingerprint of the machine config without its secrets.
    pub(crate) config: Value<String>,
    /// Number of reboots by the provider.
    pub(crate) reboots: Value<i64>,
}

impl Node {
    /// Records that the machine is stopped. It then has no addresses, and may get others when the
    /// next apply starts it.
    pub(crate) fn set_stopped(&mut self) {
        self.private_ip = Value::Null;
        self.public_ip = Value::Null;
    }
}

/// Returns the entry in `nodes` for a machine.
pub(crate) fn node_state(machine: &Machine, talos_version: &str) -> Node {
    let address =
        |ip: Option<std::net::Ipv4Addr>| ip.map_or(Value::Null, |ip| ip.to_string().into());
    Node {
        role: machine.role.as_str().into(),
        pool: pool_value(machine.role, &machine.pool),
        machine_type: non_empty(&machine.machine_type),
        zone: machine.zone.clone().into(),
        instance_id: machine.id.clone().into(),
        private_ip: address(machine.private_ip),
        public_ip: address(machine.public_ip),
        talos_version: talos_version.to_owned().into(),
        schematic_id: Value::Null,
        config: Value::Null,
        reboots: 0.into(),
    }
}

pub(crate) fn pool_value(role: MachineRole, pool: &str) -> Value<String> {
    match role {
        MachineRole::ControlPlane => Value::Null,
        MachineRole::Worker => pool.to_owned().into(),
    }
}
