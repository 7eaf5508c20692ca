//! Reads the existing nodes and their machine configs.

use std::collections::BTreeMap;
use std::time::Duration;

use clouds::{Cloud, Machine, MachineRole, MachineStatus};
use futures_util::future::join_all;
use talos::client::Clients;
use talos::config::MachineConfig;
use talos::secrets::SecretsBundle;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, ReadContext};
use zeroize::Zeroizing;

use crate::cluster::access::credentials;
use crate::cluster::access::machines::{CONTRACT_TAG, talos_address};
use crate::ids::MemberId;
use crate::provider_data::ProviderData;

/// Timeout for requests to nodes.
const NODE_TIMEOUT: Duration = Duration::from_secs(10);

/// An existing node.
pub(super) struct ExistingNode {
    pub(super) name: String,
    pub(super) machine: Machine,
    /// The config from the node or, if it does not respond, from its user data.
    pub(super) config: Option<MachineConfig>,
    /// Whether the config comes from the node. User data lacks later changes, and inline manifests
    /// that were too large.
    pub(super) is_live: bool,
    /// The Talos version, if the node responds.
    pub(super) version: Option<String>,
    /// ID of the Image Factory's schematic, if the node reports one.
    pub(super) schematic: Option<String>,
}

/// The existing nodes of a cluster.
pub(super) struct ExistingNodes {
    /// Ordered by role, pool and index.
    pub(super) nodes: Vec<ExistingNode>,
    /// The Talos version of the control plane.
    pub(super) version: TalosVersion,
    pub(super) version_text: String,
    pub(super) config_contract: String,
}

impl ExistingNodes {
    /// Returns one node of the control plane and of each pool: the one with the most complete
    /// config.
    pub(super) fn samples(&self) -> impl Iterator<Item = &ExistingNode> {
        let mut samples: BTreeMap<(MachineRole, &str), &ExistingNode> = BTreeMap::new();
        for node in &self.nodes {
            let completeness = |node: &ExistingNode| (node.config.is_some(), node.is_live);
            let best = samples
                .entry((node.machine.role, node.machine.pool.as_str()))
                .or_insert(node);
            if completeness(node) > completeness(best) {
                *best = node;
            }
        }
        samples.into_values()
    }

    /// Returns the sample of the control plane.
    pub(super) fn control_plane(&self) -> Option<&ExistingNode> {
        self.samples()
            .find(|node| node.machine.role == MachineRole::ControlPlane)
    }
}

/// The Talos version, the machine config and the schematic of a node.
type Response = (String, Zeroizing<String>, Option<String>);

/// Reads the configs of all nodes. Uses the user data of nodes that do not respond.
pub(super) async fn read(
    cx: &ReadContext<ProviderData>,
    cloud: &dyn Cloud,
    bundle: &SecretsBundle,
    id: &MemberId,
    machines: Vec<Machine>,
) -> Result<ExistingNodes, Diagnostics> {
    let clients = Clients::new(&credentials::talos_identity(bundle)?)
        .map_err(|error| credentials::invalid(&error.to_string()))?;
    let addresses = machines
        .iter()
        .filter(|machine| machine.status == MachineStatus::Running)
        .filter_map(talos_address);
    let mut responses = clients
        .each(addresses, NODE_TIMEOUT, |client| async move {
            tokio::try_join!(
                client.version(),
                client.machine_config(),
                client.schematic()
            )
        })
        .await;
    let mut errors = Vec::new();
    let mut results: Vec<(Machine, Option<Response>)> = Vec::new();
    for machine in machines {
        let name = machine.name();
        let response = match talos_address(&machine).and_then(|address| responses.remove(&address))
        {
            Some(Ok(response)) => Some(response),
            Some(Err(error)) => {
                errors.push(format!("- `{name}`: {error}"));
                None
            }
            None => {
                errors.push(format!(
                    "- `{name}`: the instance is not running, or has no IP address"
                ));
                None
            }
        };
        results.push((machine, response));
    }
    if !errors.is_empty() {
        cx.warn(
            Diagnostic::warning(format!(
                "{} of {} nodes of cluster `{id}` do not respond",
                errors.len(),
                results.len()
            ))
            .detail(format!(
                "The import uses the configs that they booted with.\n{}",
                errors.join("\n")
            )),
        );
    }
    let boot_configs = join_all(results.iter().map(|(machine, response)| async move {
        if response.is_some() {
            None
        } else {
            boot_config(cloud, machine, bundle).await
        }
    }))
    .await;
    let (version, version_text, config_contract) = versions(id, &results)?;
    let mut nodes = Vec::new();
    for ((machine, response), boot_config) in results.into_iter().zip(boot_configs) {
        let name = machine.name();
        let is_live = response.is_some();
        let (node_version, text, schematic) = match response {
            Some((version, yaml, schematic)) => (Some(version), Some(yaml), schematic),
            None => (None, boot_config, None),
        };
        let own = node_version
            .as_deref()
            .and_then(|text| TalosVersion::parse(text).ok());
        let config = match text
            .map(|text| MachineConfig::parse(&text, own.as_ref().unwrap_or(&version)))
        {
            Some(Ok(config)) => Some(config),
            Some(Err(error)) if is_live => return Err(invalid_config(&name, &error.to_string())),
            _ => None,
        };
        nodes.push(ExistingNode {
            name,
            machine,
            config,
            is_live,
            version: node_version,
            schematic,
        });
    }
    Ok(ExistingNodes {
        nodes,
        version,
        version_text,
        config_contract,
    })
}

/// Returns the config in the user data of a machine, or `None` if it cannot be read. Whoever has
/// replaced the copy of it could not put the cluster's secrets into it.
async fn boot_config(
    cloud: &dyn Cloud,
    machine: &Machine,
    bundle: &SecretsBundle,
) -> Option<Zeroizing<String>> {
    match cloud.user_data(&machine.id).await {
        Ok(data) => data.and_then(|data| {
            std::str::from_utf8(&data)
                .ok()
                .filter(|text| bundle.appears_in(text))
                .map(|text| Zeroizing::new(text.to_owned()))
        }),
        Err(error) => {
            tracing::warn!(instance = machine.id, %error, "cannot read the user data");
            None
        }
    }
}

/// Returns the Talos version of the control plane, parsed and as text, and the config contract.
fn versions(
    id: &MemberId,
    results: &[(Machine, Option<Response>)],
) -> Result<(TalosVersion, String, String), Diagnostics> {
    let control_plane = || {
        results
            .iter()
            .filter(|(machine, _)| machine.role == MachineRole::ControlPlane)
    };
    let current = control_plane()
        .find_map(|(_, response)| response.as_ref().map(|(version, ..)| version.clone()));
    let created_with =
        control_plane().find_map(|(machine, _)| machine.tags.get(CONTRACT_TAG).cloned());
    let Some(text) = current.or_else(|| created_with.clone()) else {
        return Err(
            Diagnostic::error(format!("Cannot read the Talos version of cluster `{id}`"))
                .detail(format!(
                    "No control-plane node responds, and none has the tag `{CONTRACT_TAG}`. Make \
                     sure that Terraform can reach port 50000 of the nodes, and import again."
                ))
                .into(),
        );
    };
    let version = TalosVersion::parse(&text).map_err(|error| {
        Diagnostic::error(format!("Cannot import cluster `{id}`")).detail(error.to_string())
    })?;
    let config_contract = created_with.unwrap_or_else(|| text.clone());
    Ok((version, text, config_contract))
}

fn invalid_config(node: &str, problem: &str) -> Diagnostics {
    Diagnostic::error(format!("Cannot parse the machine config of node `{node}`"))
        .detail(format!(
            "{}. Correct it with `talosctl edit machineconfig`, and import again.",
            problem.trim_end_matches('.')
        ))
        .into()
}
