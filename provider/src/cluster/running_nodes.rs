//! What the nodes run: their Talos versions and machine configs. People can change both with `talosctl`.

use std::collections::BTreeMap;
use std::time::Duration;

use clouds::{Machine, MachineRole, MachineStatus};
use talos::client::{Client, Clients};
use talos::config::{Component, MachineConfig};
use talos::secrets::SecretsBundle;
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{Diagnostic, ReadContext, Value};
use zeroize::Zeroizing;

use super::credentials;
use super::desired::{DesiredNode, desired_nodes};
use super::extensions::schematic_value;
use super::machine_config::ConfigGenerator;
use super::machines::talos_address;
use super::model::{ClusterModel, Node};
use super::region_context::parse_region_id;
use super::unfinished_nodes::is_unfinished;
use crate::ownership;
use crate::provider_data::ProviderData;

/// Timeout for requests to nodes. All nodes are asked at the same time.
const NODE_TIMEOUT: Duration = Duration::from_secs(5);

/// A node that responds.
pub(super) struct RunningNode {
    pub(super) talos_version: String,
    /// ID of the Image Factory's schematic, if the node reports one.
    schematic: Option<String>,
    /// `None` if the provider cannot parse it, or if the next apply has to complete something: another config is staged for the
    /// next boot, or an interrupted apply has left the node unfinished.
    config: Option<MachineConfig>,
}

impl RunningNode {
    /// Returns the schematic as it is in the state.
    pub(super) fn schematic_value(&self, state: &ClusterModel) -> Value<String> {
        let region_id = parse_region_id(&state.region_id).ok();
        region_id.map_or(Value::Null, |id| schematic_value(id.cloud_region.provider_type, self.schematic.as_deref()))
    }
}

/// The machine configs that nodes have according to the state.
pub(super) struct ExpectedConfigs<'a> {
    generator: ConfigGenerator<'a>,
    nodes: BTreeMap<String, DesiredNode>,
}

impl<'a> ExpectedConfigs<'a> {
    pub(super) fn new(state: &ClusterModel, bundle: Option<&'a SecretsBundle>) -> Option<Self> {
        Some(Self { generator: ConfigGenerator::new(state, bundle?).ok()?, nodes: desired_nodes(state)? })
    }

    fn get(&self, machine: &Machine) -> Option<MachineConfig> {
        self.generator.node_config(self.nodes.get(&machine.name())?, &machine.zone, &machine.machine_type).ok()
    }
}

/// Asks all nodes of a finished cluster, and warns about those that do not respond. Returns the nodes by machine ID.
pub(super) async fn ask(
    cx: &ReadContext<ProviderData>,
    bundle: Option<&SecretsBundle>,
    state: &ClusterModel,
    machines: &[Machine],
) -> BTreeMap<String, RunningNode> {
    let Some(bundle) = bundle else { return BTreeMap::new() };
    // The nodes of an unfinished cluster may not respond yet.
    if state.status.as_str() != Some(ownership::READY) {
        return BTreeMap::new();
    }
    let clients = credentials::talos_identity(bundle)
        .and_then(|identity| Clients::new(&identity).map_err(|error| credentials::invalid(&error.to_string())));
    let clients = match clients {
        Ok(clients) => clients,
        Err(errors) => {
            for diagnostic in errors {
                tracing::warn!(%diagnostic, "cannot read what the nodes run");
            }
            return BTreeMap::new();
        }
    };
    let by_address: BTreeMap<String, &Machine> = machines
        .iter()
        .filter(|machine| machine.status != MachineStatus::Stopped)
        .filter_map(|machine| Some((talos_address(machine)?, machine)))
        .collect();
    let Ok(region_id) = parse_region_id(&state.region_id) else { return BTreeMap::new() };
    let cloud = region_id.cloud_region.provider_type;
    let expected = &desired_nodes(state).unwrap_or_default();
    let request = |client: Client| {
        let machine = by_address.get(client.address()).copied();
        async move {
            let is_unfinished = async {
                match machine {
                    Some(machine) => is_unfinished(cloud, &client, machine, expected.get(&machine.name())).await,
                    None => Ok(false),
                }
            };
            tokio::try_join!(client.version(), client.schematic(), RunningConfig::read(&client), is_unfinished)
        }
    };
    let responses = clients.each(by_address.keys(), NODE_TIMEOUT, request).await;
    let mut nodes = BTreeMap::new();
    let mut errors = Vec::new();
    for (address, response) in responses {
        match response {
            Ok((talos_version, schematic, config, is_unfinished)) => {
                let version = TalosVersion::parse(&talos_version).ok();
                let config =
                    version.and_then(|version| config.parse(&version).filter(|_| !is_unfinished && config.is_lasting(&version)));
                if let Some(machine) = by_address.get(&address) {
                    nodes.insert(machine.id.clone(), RunningNode { talos_version, schematic, config });
                }
            }
            Err(error) => errors.push(format!("- {address}: {error}")),
        }
    }
    if !errors.is_empty() {
        let name = state.name.as_str().unwrap_or_default();
        cx.warn(
            Diagnostic::warning(format!("{} of {} nodes of cluster `{name}` do not respond", errors.len(), machines.len()))
                .detail(format!(
                    "Their versions and machine configs in the state may be outdated. Check that the nodes run and that Terraform can reach \
                     their Talos API.\n{}",
                    errors.join("\n")
                )),
        );
    }
    nodes
}

/// The machine config that a node uses.
pub(super) struct RunningConfig {
    text: Zeroizing<String>,
    /// The config for the next boot, if the node has written one to its disk since it booted.
    next: Option<Zeroizing<String>>,
}

impl RunningConfig {
    pub(super) async fn read(node: &Client) -> Result<Self, talos::client::Error> {
        let (text, next) = tokio::try_join!(node.machine_config(), node.next_machine_config())?;
        Ok(Self { text, next })
    }

    /// Returns the config, or `None` if the provider cannot parse it.
    pub(super) fn parse(&self, version: &TalosVersion) -> Option<MachineConfig> {
        MachineConfig::parse(&self.text, version).ok()
    }

    /// Returns whether the node also uses this config after its next boot. An interrupted apply can leave another one staged.
    pub(super) fn is_lasting(&self, version: &TalosVersion) -> bool {
        let fingerprint = |text: &str| MachineConfig::parse(text, version).ok().map(|config| config.fingerprint());
        self.next.as_ref().is_none_or(|next| *next == self.text || fingerprint(next) == fingerprint(&self.text))
    }
}

/// Sets the versions in the state to those that the cluster runs, if they were changed outside Terraform.
pub(super) fn refresh_versions(
    state: &mut ClusterModel,
    bundle: Option<&SecretsBundle>,
    machines: &[Machine],
    running: &BTreeMap<String, RunningNode>,
) {
    if let Some(version) = upgraded_talos(state, machines, running) {
        state.talos_version = version.into();
    }
    if let Some(version) = changed_kubernetes(state, bundle, machines, running) {
        state.kubernetes_version = version.to_string().into();
    }
}

/// Returns the Talos version that all nodes run, if it is not the one in the state. On clouds that replace machines for an
/// upgrade, nodes cannot be upgraded outside Terraform. The version of a custom image can differ from `talos_version`.
fn upgraded_talos(state: &ClusterModel, machines: &[Machine], running: &BTreeMap<String, RunningNode>) -> Option<String> {
    let cloud = parse_region_id(&state.region_id).ok()?.cloud_region.provider_type;
    if cloud.descriptor().capabilities.rebuilds_machines || !state.image.is_null() {
        return None;
    }
    let parse = |text: &str| TalosVersion::parse(text).ok();
    let text = &running.values().next()?.talos_version;
    let version = parse(text)?;
    let runs_it =
        |machine: &Machine| running.get(&machine.id).is_some_and(|node| parse(&node.talos_version).as_ref() == Some(&version));
    (machines.iter().all(runs_it) && parse(state.talos_version.as_str()?)? != version).then(|| text.clone())
}

/// Returns the oldest Kubernetes version of the API servers, if it is not the one in the state. During an upgrade, some run a
/// newer one: then the next plan completes or reverts it. A patch can set another image, so the expected version is that of the
/// generated config.
fn changed_kubernetes(
    state: &ClusterModel,
    bundle: Option<&SecretsBundle>,
    machines: &[Machine],
    running: &BTreeMap<String, RunningNode>,
) -> Option<KubernetesVersion> {
    let control_plane = machines.iter().filter(|machine| machine.role == MachineRole::ControlPlane);
    let configs: Vec<(&Machine, &MachineConfig)> =
        control_plane.filter_map(|machine| Some((machine, running.get(&machine.id)?.config.as_ref()?))).collect();
    let recorded = |machine: &Machine| state.node(&machine.name()).and_then(|node| node.config.as_str());
    if configs.iter().all(|(machine, config)| recorded(machine) == Some(&config.fingerprint())) {
        return None;
    }
    let expected = ExpectedConfigs::new(state, bundle)?;
    let is_changed = |(machine, config): &(&Machine, &MachineConfig)| {
        expected.get(machine).is_some_and(|expected| api_server_version(&expected) != api_server_version(config))
    };
    let oldest = configs.iter().filter_map(|(_, config)| api_server_version(config)).min()?;
    let state_version = KubernetesVersion::parse(state.kubernetes_version.as_str()?).ok()?;
    (oldest != state_version && configs.iter().any(is_changed)).then_some(oldest)
}

fn api_server_version(config: &MachineConfig) -> Option<KubernetesVersion> {
    config.component_version(Component::ApiServer)
}

/// Returns the fingerprint of the config that a node runs. Null means that it is unknown, so that the next apply updates the
/// node: its last update was interrupted, or someone else has changed the config.
pub(super) fn refresh_config(
    expected: Option<&ExpectedConfigs<'_>>,
    machine: &Machine,
    previous: Option<&Node>,
    running: Option<&RunningNode>,
) -> Value<String> {
    // The config of a new machine is unknown.
    let Some(previous) = previous.filter(|node| node.instance_id.as_str() == Some(&machine.id)) else { return Value::Null };
    let (Some(running), Some(recorded)) = (running, previous.config.as_str()) else { return previous.config.clone() };
    let Some(config) = &running.config else { return Value::Null };
    if config.fingerprint() == recorded {
        return recorded.into();
    }
    let version = TalosVersion::parse(&running.talos_version).ok();
    match expected.and_then(|expected| expected.get(machine)) {
        Some(expected) if version.is_some_and(|version| config.is_equivalent(&expected, &version)) => {
            expected.fingerprint().into()
        }
        _ => Value::Null,
    }
}
