//! The machine configs that a node runs and should run.

use planner::Trust;
use talos::config::{Component, MachineConfig};
use talos::secrets::SecretsBundle;
use talos::version::KubernetesVersion;
use tf_provider::Diagnostics;

use super::facts::{Facts, MachineFacts};
use crate::cluster::access::keyring::Keyring;
use crate::cluster::spec::cluster::Spec;

/// Returns the config that a spec has for a machine, or `None` if it has no such worker.
pub(crate) fn specified_config(
    spec: &Spec,
    secrets: &SecretsBundle,
    machine: &MachineFacts,
) -> Result<Option<MachineConfig>, Diagnostics> {
    let node = spec.node(&machine.node());
    node.map(|node| {
        spec.configs(secrets)
            .node_config(&node, &machine.zone, &machine.machine_type)
    })
    .transpose()
}

/// Returns the version of a component if it needs an upgrade or a revert. An image that a patch
/// sets is no such difference.
pub(crate) fn other_version(
    spec: &Spec,
    running: &MachineConfig,
    specified: Option<&MachineConfig>,
    component: Component,
) -> Option<KubernetesVersion> {
    let pinned = specified.and_then(|config| config.component_version(component));
    running
        .component_version(component)
        .filter(|version| version != spec.kubernetes_version() && Some(version) != pinned.as_ref())
}

/// Returns the specified config, but with the running settings of the components that have another
/// version. They change later, in the order of an upgrade.
pub(crate) fn at_running_versions(
    spec: &Spec,
    running: &MachineConfig,
    specified: &MachineConfig,
) -> MachineConfig {
    let others = Component::ALL
        .into_iter()
        .filter(|component| other_version(spec, running, Some(specified), *component).is_some());
    others.fold(specified.clone(), |config, component| {
        config.with_component(component, running)
    })
}

impl Facts {
    /// Leaves out what follows from the state with this spec, or no longer matters.
    pub(crate) fn compact(mut self, spec: &Spec, keyring: &Keyring) -> Self {
        self.zones.retain(|name, _| spec.nodes.contains_key(name));
        for machine in &mut self.machines {
            let configs = machine.config().zip(
                specified_config(spec, keyring.stored(), machine)
                    .ok()
                    .flatten(),
            );
            if let (Some(talos), Some((running, specified))) = (&mut machine.talos, configs) {
                talos
                    .config
                    .take_if(|_| running.is_equivalent(&specified, &talos.version));
            }
        }
        self
    }

    /// Returns whether all named nodes have only the new CAs. A dead one cannot keep a rotation
    /// open.
    pub(crate) fn has_rotated(&self, keyring: &Keyring) -> bool {
        let trusts = || {
            self.machines
                .iter()
                .filter_map(MachineFacts::config)
                .map(|config| keyring.trust_of(&config))
        };
        self.machines
            .iter()
            .all(|machine| keyring.is_in(&machine.tags))
            && trusts().min() == Some(Trust::New)
    }
}
