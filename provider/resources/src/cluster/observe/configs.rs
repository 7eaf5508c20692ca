//! The machine configs that a node runs and should run.

use std::time::Duration;

use planner::Trust;
use talos::client::Client;
use talos::config::{Component, MachineConfig};
use talos::secrets::SecretsBundle;
use talos::version::KubernetesVersion;
use tf_provider::{Diagnostic, Diagnostics};

use super::facts::{Facts, MachineFacts, TalosFacts, WithheldConfig};
use crate::cluster::access::keyring::Keyring;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::patches::{has_write_only, write_only_entries};

/// Timeout for reading the config of a node.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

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

/// Returns the running version of a component if it needs an upgrade or a revert.
///
/// A version that a patch pins does not count. Otherwise, the planner would repeat its upgrade
/// forever.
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

/// Returns the running and the next config without the CAs and the versions of components, which
/// have steps of their own.
pub(crate) fn comparable(
    spec: &Spec,
    keyring: &Keyring,
    running: &MachineConfig,
    specified: &MachineConfig,
) -> [MachineConfig; 2] {
    let next = at_running_versions(spec, running, specified);
    [running.clone(), next].map(|config| keyring.with_trust(config, Trust::New))
}

impl TalosFacts {
    /// Replaces the config with its fingerprint.
    pub(crate) fn withhold_config(&mut self) {
        if let Some(text) = self.config.take() {
            let config = MachineConfig::parse(&text, &self.version).ok();
            self.withheld = Some(WithheldConfig {
                fingerprint: config.map(|config| config.fingerprint()),
            });
        }
    }
}

impl Facts {
    /// Prepares the facts for the private state. Leaves out what follows from this spec, what no
    /// longer matters, and configs with write-only secrets.
    pub(crate) fn compact(mut self, spec: &Spec, keyring: &Keyring) -> Self {
        self.zones.retain(|name, _| spec.nodes.contains_key(name));
        for machine in &mut self.machines {
            if let Some(talos) = &mut machine.talos
                && talos.config.as_ref().is_some_and(|it| has_write_only(it))
            {
                talos.withhold_config();
            }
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

    /// Returns the entries of `unstored_patches` for the write-only patches that nodes have.
    pub(crate) fn write_only_entries(&self) -> impl Iterator<Item = String> {
        let entries = self.machines.iter().filter_map(|machine| {
            let config = machine.talos.as_ref()?.config.as_ref()?;
            Some(write_only_entries(
                config,
                machine.pool_name(),
                Some(machine.index),
            ))
        });
        entries.flatten()
    }

    /// Restores the configs that the private state has withheld. A node is asked only if its config
    /// is not the specified one, so that a plan without changes makes no calls.
    pub(crate) async fn with_withheld_configs(
        mut self,
        spec: &Spec,
        keyring: &Keyring,
    ) -> Result<Self, Diagnostics> {
        let mut addresses = Vec::new();
        for machine in &mut self.machines {
            let Some(withheld) = machine.talos.as_ref().and_then(|it| it.withheld.clone()) else {
                continue;
            };
            let specified = specified_config(spec, keyring.stored(), machine)?
                .filter(|config| Some(config.fingerprint()) == withheld.fingerprint);
            match (specified, &mut machine.talos) {
                (Some(config), Some(talos)) => {
                    talos.config = Some(config.to_yaml().to_owned().into());
                }
                (_, talos) => addresses.extend(talos.as_ref().map(|it| it.address.clone())),
            }
        }
        if addresses.is_empty() {
            return Ok(self);
        }
        let (clients, _) = keyring.connect(&spec.input.cluster.endpoint)?;
        let read = |client: Client| async move { client.machine_config().await };
        let mut responses = clients.each(&addresses, READ_TIMEOUT, read).await;
        for machine in &mut self.machines {
            let name = machine.node();
            if let Some(talos) = &mut machine.talos
                && let Some(response) = responses.remove(&talos.address)
            {
                talos.config = Some(response.map_err(|error| {
                    Diagnostic::error(format!("Cannot read the machine config of node `{name}`"))
                        .detail(format!(
                            "{error}.\n\nThe state does not have it, because it has \
                             secrets. No node was changed. Plan again, with a refresh."
                        ))
                })?);
            }
        }
        Ok(self)
    }

    /// Returns whether all named nodes have only the new CAs. Nodes that do not respond count by
    /// their tag alone, or a dead one would keep the rotation open forever.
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
