//! The state of a cluster during an apply. Terraform keeps the last checkpoint if the apply fails or is interrupted.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use clouds::{ClusterState, Machine, MachineRole};
use serde::{Deserialize, Serialize};
use talos::secrets::SecretsBundle;
use tf_provider::{ApplyContext, Diagnostic, Value};

use super::ClusterResource;
use super::model::{ClusterModel, Node};
use super::observations::Observations;

/// The private state, which Terraform stores in the state file but does not show.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct ClusterPrivate {
    /// The cluster's secrets. `None` until they are generated.
    pub(super) bundle: Option<SecretsBundle>,
    /// For the next plan.
    #[serde(default, skip_serializing_if = "Observations::is_default")]
    pub(super) observations: Observations,
}

impl ClusterPrivate {
    pub(super) fn new(bundle: SecretsBundle) -> Self {
        Self { bundle: Some(bundle), observations: Observations::default() }
    }
}

/// Collects the state during an apply, and saves a checkpoint after each change.
pub(super) struct StateRecorder<'a> {
    context: &'a ApplyContext<ClusterResource>,
    state: Mutex<(ClusterModel, ClusterPrivate)>,
}

impl<'a> StateRecorder<'a> {
    pub(super) fn new(context: &'a ApplyContext<ClusterResource>, model: ClusterModel, private: ClusterPrivate) -> Self {
        Self { context, state: Mutex::new((model, private)) }
    }

    /// Shows a warning.
    pub(super) fn warn(&self, warning: Diagnostic) {
        self.context.warn(warning);
    }

    fn lock(&self) -> MutexGuard<'_, (ClusterModel, ClusterPrivate)> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the state and saves a checkpoint.
    pub(super) fn update(&self, change: impl FnOnce(&mut ClusterModel, &mut ClusterPrivate)) {
        let mut state = self.lock();
        let (model, private) = &mut *state;
        change(model, private);
        self.context.checkpoint(model, private);
    }

    /// Records the firewall and the load balancer.
    pub(super) fn set_cluster(&self, cluster: &ClusterState) {
        self.update(|model, _| {
            model.security_group_id = cluster.anchor_id.clone().into();
            super::endpoints::set_endpoints(model, cluster);
        });
    }

    pub(super) fn set_node(&self, name: &str, node: Node) {
        self.update(|model, _| {
            nodes_mut(model).insert(name.to_owned(), node.into());
        });
    }

    pub(super) fn remove_node(&self, name: &str) {
        self.update(|model, _| {
            nodes_mut(model).remove(name);
        });
    }

    /// Records that the cluster is as planned. Terraform requires the planned values in the result, also if an interrupted apply
    /// has already rebooted a node, or if a machine was lost after the plan and this apply has created another. The next refresh
    /// corrects them.
    pub(super) fn finish_update(&self, plan: &ClusterModel) {
        self.update(|model, _| {
            let mut nodes = std::mem::take(nodes_mut(model));
            for (name, node) in &mut nodes {
                if let (Value::Known(node), Some(planned)) = (node, plan.node(name)) {
                    keep_planned(&mut node.reboots, &planned.reboots);
                    keep_planned(&mut node.instance_id, &planned.instance_id);
                    keep_planned(&mut node.private_ip, &planned.private_ip);
                    keep_planned(&mut node.public_ip, &planned.public_ip);
                }
            }
            *model = ClusterModel { nodes: nodes.into(), ..plan.clone() };
        });
    }

    /// Returns a node as it is in the state.
    pub(super) fn node(&self, name: &str) -> Option<Node> {
        self.lock().0.node(name).cloned()
    }

    pub(super) fn current(&self) -> (ClusterModel, ClusterPrivate) {
        self.lock().clone()
    }
}

fn keep_planned<T: Clone>(value: &mut Value<T>, planned: &Value<T>) {
    if !planned.is_unknown() {
        *value = planned.clone();
    }
}

fn nodes_mut(model: &mut ClusterModel) -> &mut BTreeMap<String, Value<Node>> {
    if model.nodes.known().is_none() {
        model.nodes = BTreeMap::new().into();
    }
    match &mut model.nodes {
        Value::Known(nodes) => nodes,
        Value::Null | Value::Unknown(_) => unreachable!(),
    }
}

impl Node {
    /// Records that the machine is stopped. It then has no addresses, and may get others when the next apply starts it.
    pub(super) fn set_stopped(&mut self) {
        self.private_ip = Value::Null;
        self.public_ip = Value::Null;
    }

    /// Returns whether the machine was stopped at the last refresh.
    pub(super) fn is_stopped(&self) -> bool {
        self.private_ip.is_null()
    }
}

/// Returns the entry in `nodes` for a machine.
pub(super) fn node_state(machine: &Machine, talos_version: &str, config: &str, reboots: i64) -> Node {
    let address = |ip: Option<std::net::Ipv4Addr>| ip.map_or(Value::Null, |ip| ip.to_string().into());
    Node {
        role: machine.role.as_str().into(),
        pool: pool_value(machine.role, &machine.pool),
        machine_type: machine.machine_type.clone().into(),
        zone: machine.zone.clone().into(),
        instance_id: machine.id.clone().into(),
        private_ip: address(machine.private_ip),
        public_ip: address(machine.public_ip),
        talos_version: talos_version.to_owned().into(),
        schematic_id: Value::Null,
        config: config.to_owned().into(),
        reboots: reboots.into(),
    }
}

pub(super) fn pool_value(role: MachineRole, pool: &str) -> Value<String> {
    match role {
        MachineRole::ControlPlane => Value::Null,
        MachineRole::Worker => pool.to_owned().into(),
    }
}
