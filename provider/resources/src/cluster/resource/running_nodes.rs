//! Refreshes what the nodes run: their versions and machine configs. People can change both with
//! `talosctl`.

use std::collections::BTreeMap;

use clouds::{Machine, MachineStatus, ProviderType};
use planner::Etcd;
use talos::config::Component;
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::Value;

use crate::cluster::access::keyring::Keyring;
use crate::cluster::model::{ClusterModel, Node, node_state};
use crate::cluster::observe::configs::{other_version, specified_config};
use crate::cluster::observe::facts::{Facts, MachineFacts};
use crate::cluster::spec::cluster::Spec;
use crate::cluster::spec::extensions::schematic_value;

/// Sets `nodes`, and the versions if they were changed outside Terraform.
pub(super) fn refresh_nodes(
    state: &mut ClusterModel,
    cloud: ProviderType,
    machines: &[Machine],
    observed: Option<(&Facts, &Keyring)>,
) {
    if let (Some(spec), Some((facts, keyring))) = (Spec::parse(state), observed) {
        if let Some(version) = upgraded_talos(&spec, facts) {
            state.talos_version = version.to_string().into();
        }
        if let Some(version) = changed_kubernetes(&spec, facts, keyring) {
            state.kubernetes_version = version.to_string().into();
        }
    }
    let spec = Spec::parse(state);
    let mut nodes = BTreeMap::new();
    for machine in machines {
        let mut node = Node {
            talos_version: Value::Null,
            ..node_state(machine, "")
        };
        if let Some(previous) = state
            .node(&machine.name())
            .filter(|node| node.instance_id.as_str() == Some(&machine.id))
        {
            let Node {
                talos_version,
                schematic_id,
                config,
                reboots,
                ..
            } = previous.clone();
            node = Node {
                talos_version,
                schematic_id,
                config,
                reboots,
                ..node
            };
        }
        if let Some((facts, keyring)) = observed
            && let Some(
                facts @ MachineFacts {
                    talos: Some(talos), ..
                },
            ) = facts.machine(&machine.id)
        {
            node.talos_version = talos.version.to_string().into();
            node.schematic_id = schematic_value(cloud, talos.schematic.as_deref());
            node.config = node
                .config
                .as_str()
                .and_then(|recorded| verified_config(spec.as_ref(), keyring, facts, recorded))
                .into();
        }
        if machine.status == MachineStatus::Stopped {
            node.set_stopped();
        }
        nodes.insert(machine.name(), node.into());
    }
    state.nodes = nodes.into();
}

/// Returns the Talos version that all nodes run, if it is not the one in the state. On clouds that
/// replace machines for an upgrade, nodes cannot be upgraded outside Terraform. The version of a
/// custom image can differ from `talos_version`.
fn upgraded_talos<'f>(spec: &Spec, facts: &'f Facts) -> Option<&'f TalosVersion> {
    let follows_cluster = |machine: &&MachineFacts| {
        spec.node(&machine.node())
            .is_none_or(|node| node.talos_version.is_none())
    };
    let mut versions = facts
        .machines
        .iter()
        .filter(follows_cluster)
        .map(|machine| Some(&machine.talos.as_ref()?.version));
    let version = versions
        .next()?
        .filter(|_| !spec.rebuilds_machines() && spec.image.is_none())?;
    (version != spec.talos_version() && versions.all(|other| other == Some(version)))
        .then_some(version)
}

/// Returns the oldest Kubernetes version of the API servers, if it is not the one in the state.
/// During an upgrade, some run a newer one: then the next plan completes or reverts it.
fn changed_kubernetes(spec: &Spec, facts: &Facts, keyring: &Keyring) -> Option<KubernetesVersion> {
    let members = facts
        .machines
        .iter()
        .filter(|machine| machine.etcd > Some(Etcd::Left));
    let versions = members.filter_map(|machine| {
        let specified = specified_config(spec, &keyring.bundle, machine)
            .ok()
            .flatten();
        let other = other_version(
            spec,
            &machine.config()?,
            specified.as_ref(),
            Component::ApiServer,
        );
        Some(other.unwrap_or_else(|| spec.kubernetes_version().clone()))
    });
    versions
        .min()
        .filter(|oldest| oldest != spec.kubernetes_version())
}

/// Returns the fingerprint of the config that a node runs, unless an interrupted apply or someone
/// else has changed it.
fn verified_config(
    spec: Option<&Spec>,
    keyring: &Keyring,
    facts: &MachineFacts,
    recorded: &str,
) -> Option<String> {
    let talos = facts
        .talos
        .as_ref()
        .filter(|talos| !talos.has_staged_config)?;
    let running = facts.config()?;
    if running.fingerprint() == recorded {
        return Some(recorded.to_owned());
    }
    let specified = specified_config(spec?, &keyring.bundle, facts).ok()??;
    running
        .is_equivalent(&specified, &talos.version)
        .then(|| specified.fingerprint())
}
