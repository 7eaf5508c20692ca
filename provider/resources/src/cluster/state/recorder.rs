//! Collects the state during an apply, and saves it as the checkpoint when the apply ends.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use clouds::{ClusterState, Machine};
use planner::Observation;
use talos::config::MachineConfig;
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{ApplyContext, Diagnostic, Resource, Value};
use tokio::time::Instant;

use super::known_machines::KnownMachines;
use super::private::ClusterPrivate;
use crate::cluster::access::keyring::Keyring;
use crate::cluster::model::{ClusterModel, Node, node_state, pool_value};
use crate::cluster::observe::facts::Facts;
use crate::cluster::observe::journal::{SavedNode, SavedNodes};
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::endpoints::set_endpoints;
use crate::cluster::spec::extensions::schematic_value;
use crate::provider_data::ProviderData;

/// What an apply needs from Terraform.
pub(crate) trait Apply: Sync {
    fn provider(&self) -> &ProviderData;
    fn deadline(&self) -> Instant;
    fn warn(&self, warning: Diagnostic);
    fn checkpoint(&self, model: &ClusterModel, private: &ClusterPrivate);
}

impl<R: Resource<Model = ClusterModel, Private = ClusterPrivate, ProviderData = ProviderData>> Apply
    for ApplyContext<R>
{
    fn provider(&self) -> &ProviderData {
        &self.provider_data
    }

    fn deadline(&self) -> Instant {
        self.deadline_after_waits().into()
    }

    fn warn(&self, warning: Diagnostic) {
        Self::warn(self, warning);
    }

    fn checkpoint(&self, model: &ClusterModel, private: &ClusterPrivate) {
        Self::checkpoint(self, model, &private.clone().for_state(model));
    }
}

/// Returns what a state says about its machines.
pub(crate) fn saved_nodes_of(model: &ClusterModel) -> SavedNodes {
    let saved = |node: &Node| SavedNode {
        talos_version: node
            .talos_version
            .as_str()
            .and_then(|text| TalosVersion::parse(text).ok()),
        schematic: node.schematic_id.known().cloned(),
        config: node.config.known().cloned(),
    };
    let nodes = model
        .nodes
        .known()
        .into_iter()
        .flatten()
        .filter_map(|(_, node)| node.known());
    nodes
        .filter_map(|node| Some((node.instance_id.known()?.clone(), saved(node))))
        .collect()
}

pub(crate) struct StateRecorder<'a> {
    context: &'a dyn Apply,
    state: Mutex<(ClusterModel, ClusterPrivate)>,
    has_changes: AtomicBool,
}

/// Saves the checkpoint.
///
/// The framework reads it only after it has dropped the apply: on an error, a panic, a timeout or
/// an interrupt. Encoding all nodes after the change of each would take quadratic time.
impl Drop for StateRecorder<'_> {
    fn drop(&mut self) {
        if self.has_changes.load(Ordering::Relaxed) {
            let (model, private) = &*self.lock();
            self.context.checkpoint(model, private);
        }
    }
}

impl<'a> StateRecorder<'a> {
    pub(crate) fn new(
        context: &'a dyn Apply,
        model: ClusterModel,
        private: ClusterPrivate,
    ) -> Self {
        Self {
            context,
            state: Mutex::new((model, private)),
            has_changes: AtomicBool::new(false),
        }
    }

    /// Shows a warning.
    pub(crate) fn warn(&self, warning: Diagnostic) {
        self.context.warn(warning);
    }

    fn lock(&self) -> MutexGuard<'_, (ClusterModel, ClusterPrivate)> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the state.
    pub(crate) fn update(&self, change: impl FnOnce(&mut ClusterModel, &mut ClusterPrivate)) {
        let mut state = self.lock();
        let (model, private) = &mut *state;
        change(model, private);
        self.has_changes.store(true, Ordering::Relaxed);
    }

    /// Records the firewall and the load balancer.
    pub(crate) fn set_cluster(&self, cluster: &ClusterState) {
        self.update(|model, _| {
            model.anchor_id = cluster.anchor_id.clone().into();
            set_endpoints(model, cluster);
        });
    }

    pub(crate) fn current(&self) -> (ClusterModel, ClusterPrivate) {
        self.lock().clone()
    }

    pub(crate) fn saved_nodes(&self) -> SavedNodes {
        saved_nodes_of(&self.lock().0)
    }

    /// Records the machines and their tags. The next checkpoint saves them.
    pub(crate) fn set_known_machines(&self, machines: &[Machine]) {
        self.lock().1.machines = KnownMachines::of(machines);
    }

    /// Records an observation, if the next plan may be unable to read the nodes.
    pub(crate) fn set_facts(&self, facts: &Facts, observation: &Observation) {
        self.update(|model, private| {
            let holds = facts.holds.as_ref();
            private.may_be_held |= holds.is_some_and(|holds| !holds.holders.is_empty());
            let facts = model
                .uses_secret_store()
                .then(|| facts.for_checkpoint(observation, private.facts.as_ref()));
            private.is_assumed = facts.is_some();
            private.facts = facts;
        });
    }

    pub(crate) fn set_keyring(&self, keyring: &Keyring) {
        self.update(|_, private| private.keyring = Some(keyring.clone()));
    }

    pub(crate) fn set_kubernetes_version(&self, version: &KubernetesVersion) {
        self.update(|model, _| model.kubernetes_version = version.to_string().into());
    }

    fn change_nodes(&self, change: impl FnOnce(&mut BTreeMap<String, Value<Node>>)) {
        self.update(|model, _| {
            let mut nodes = model.nodes.known_mut().map_or_default(std::mem::take);
            change(&mut nodes);
            model.nodes = nodes.into();
        });
    }

    /// Changes the node of a machine. Does nothing if the state has another machine for this node.
    fn change_node(&self, machine: &Machine, change: impl FnOnce(&mut Node)) {
        self.change_nodes(|nodes| {
            if let Some(Value::Known(node)) = nodes
                .get_mut(&machine.name())
                .filter(|node| is_of(node, machine))
            {
                change(node);
            }
        });
    }

    /// Records that a machine is its node, and what it runs.
    pub(crate) fn set_machine(
        &self,
        spec: &Spec,
        machine: &Machine,
        version: &TalosVersion,
        schematic: Option<&str>,
    ) {
        // One step upgrades a whole pool, without an observation between its nodes.
        self.update(|_, private| {
            let mut all = private
                .facts
                .iter_mut()
                .flat_map(|facts| &mut facts.machines);
            let observed = all.find(|observed| observed.id == machine.id);
            if let Some(talos) = observed.and_then(|observed| observed.talos.as_mut()) {
                talos.version = version.clone();
                talos.schematic = schematic.map(str::to_owned);
            }
        });
        self.change_nodes(|nodes| {
            let before = nodes
                .remove(&machine.name())
                .filter(|node| is_of(node, machine))
                .and_then(Value::into_known);
            let (config, reboots) =
                before.map_or((Value::Null, 0.into()), |node| (node.config, node.reboots));
            let schematic_id = schematic_value(spec.cloud(), schematic);
            nodes.insert(
                machine.name(),
                Node {
                    schematic_id,
                    config,
                    reboots,
                    ..node_state(machine, &version.to_string())
                }
                .into(),
            );
        });
    }

    /// Gives the node of a machine the name that the machine has now.
    pub(crate) fn rename(&self, machine: &Machine) {
        self.change_nodes(|nodes| {
            let former = nodes.iter().find(|(_, node)| is_of(node, machine));
            let former = former.map(|(name, _)| name.clone());
            if let Some(Value::Known(mut node)) = former.and_then(|name| nodes.remove(&name)) {
                node.pool = pool_value(machine.role, &machine.pool);
                nodes.insert(machine.name(), node.into());
            }
        });
    }

    /// Records the ID and the addresses of a machine that has kept its disks.
    pub(crate) fn set_restarted(&self, before: &Machine, after: &Machine) {
        self.change_node(before, |node| {
            let Node {
                instance_id,
                private_ip,
                public_ip,
                ..
            } = node_state(after, "");
            node.instance_id = instance_id;
            node.private_ip = private_ip;
            node.public_ip = public_ip;
        });
    }

    /// Records the machine config with which a machine is healthy, or `None` while it changes.
    pub(crate) fn set_config(&self, machine: &Machine, config: Option<&MachineConfig>) {
        self.change_node(machine, |node| {
            node.config = config.map(MachineConfig::fingerprint).into();
        });
    }

    pub(crate) fn count_reboot(&self, machine: &Machine) {
        self.change_node(machine, |node| {
            node.reboots = (node.reboots.known().copied().unwrap_or(0) + 1).into();
        });
    }

    pub(crate) fn remove_machine(&self, machine: &Machine) {
        self.change_nodes(|nodes| nodes.retain(|_, node| !is_of(node, machine)));
    }

    /// Returns the recorded nodes, with the planned values where the plan knows them.
    ///
    /// Terraform requires the planned values, even if a machine was lost after the plan and this
    /// apply has created another. The next refresh corrects them.
    pub(crate) fn nodes_as_planned(
        &self,
        spec: &Spec,
        plan: &ClusterModel,
    ) -> Value<BTreeMap<String, Value<Node>>> {
        fn keep<T: Clone>(value: &mut Value<T>, planned: &Value<T>) {
            if !planned.is_unknown() {
                *value = planned.clone();
            }
        }
        let mut nodes = self.lock().0.nodes.known().cloned().unwrap_or_default();
        nodes.retain(|name, _| spec.nodes.contains_key(name));
        for (node, planned) in nodes
            .iter_mut()
            .filter_map(|(name, node)| Some((node.known_mut()?, plan.node(name)?)))
        {
            keep(&mut node.zone, &planned.zone);
            keep(&mut node.instance_id, &planned.instance_id);
            keep(&mut node.private_ip, &planned.private_ip);
            keep(&mut node.public_ip, &planned.public_ip);
            keep(&mut node.talos_version, &planned.talos_version);
            keep(&mut node.schematic_id, &planned.schematic_id);
            keep(&mut node.config, &planned.config);
            keep(&mut node.reboots, &planned.reboots);
        }
        nodes.into()
    }
}

fn is_of(node: &Value<Node>, machine: &Machine) -> bool {
    node.known()
        .is_some_and(|node| node.instance_id.as_str() == Some(&machine.id))
}
