//! Finds an existing cluster by its ID, without a state. Changes nothing.

use std::sync::Arc;
use std::time::Duration;

use clouds::{AnchorResource, Cloud, ClusterState, Machine, MachineRole, ResourceKind};
use provider_requests::ProblemKind;
use talos::client::Client;
use talos::secrets::{ClusterDetails, SecretsBundle};
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics};
use zeroize::Zeroizing;

use super::hostname;
use super::keyring::Keyring;
use super::listed::{CUSTOM_INSTALLER_TAG, tag};
use super::machines::{CAS_TAG, CONTRACT_TAG, generation_in, talos_address};
use super::secret_sources::{self, SecretsLocation};
use crate::cluster::spec::endpoints::endpoint;
use crate::ids::MemberId;
use crate::provider_data::ProviderData;
use crate::{diagnostics, ownership};

const READ_TIMEOUT: Duration = Duration::from_secs(10);

/// What it takes to configure and to upgrade a node.
pub(crate) struct ExportedNode {
    pub(crate) config: Zeroizing<String>,
    pub(crate) schematic: Option<String>,
    /// The installer of the user.
    pub(crate) installer: Option<String>,
}

/// A cluster of which only the anchor is known.
pub(super) struct FoundCluster {
    pub(super) id: MemberId,
    account_id: String,
    pub(super) anchor: AnchorResource,
    pub(super) cloud: Arc<dyn Cloud>,
}

impl FoundCluster {
    pub(super) async fn find(
        provider: &ProviderData,
        id: MemberId,
        source: &str,
    ) -> Result<Self, Diagnostics> {
        provider.check_environment(&id.to_string(), &id.region.environment, source)?;
        let connection = provider.connection(&id.region.cloud_region).await?;
        let cloud = connection.cloud;
        let anchor = ownership::find(&*cloud, ResourceKind::Cluster, &id.region.scope(), &id.name)
            .await
            .map_err(|error| unreadable(&id, &error))?
            .ok_or_else(|| missing_cluster(&id, &connection.account_id))?;
        Ok(Self {
            id,
            account_id: connection.account_id,
            anchor,
            cloud,
        })
    }

    /// Reads the cluster's other objects and its machines.
    pub(super) async fn read(&self) -> Result<ExistingCluster, Diagnostics> {
        let Self {
            id, anchor, cloud, ..
        } = self;
        let (state, machines) =
            tokio::try_join!(cloud.read_cluster(&anchor.id), cloud.machines(&anchor.id))
                .map_err(|error| unreadable(id, &error))?;
        Ok(ExistingCluster {
            id: id.clone(),
            account_id: self.account_id.clone(),
            anchor: anchor.clone(),
            state: state.ok_or_else(|| missing_cluster(id, &self.account_id))?,
            machines,
            cloud: Arc::clone(cloud),
        })
    }
}

fn unreadable(id: &MemberId, error: &clouds::Error) -> Diagnostics {
    diagnostics::read_error(&format!("Cannot read cluster `{id}`"), error).into()
}

/// Returns the URL of the Kubernetes API for clients. `address` is that of the load balancer.
pub(super) fn client_endpoint(anchor: &AnchorResource, address: &str) -> Option<String> {
    (!address.is_empty()).then(|| endpoint(hostname::read(anchor).unwrap_or(address)))
}

/// A cluster as its cloud describes it.
pub(crate) struct ExistingCluster {
    pub(crate) id: MemberId,
    pub(crate) account_id: String,
    pub(crate) anchor: AnchorResource,
    /// Firewall and load balancer.
    pub(crate) state: ClusterState,
    pub(crate) machines: Vec<Machine>,
    pub(crate) cloud: Arc<dyn Cloud>,
}

impl ExistingCluster {
    /// Reads the cluster. `source` is where the ID comes from, such as `` `cluster_id` ``.
    pub(crate) async fn read(
        provider: &ProviderData,
        id: MemberId,
        source: &str,
    ) -> Result<Self, Diagnostics> {
        FoundCluster::find(provider, id, source).await?.read().await
    }

    /// Returns the URL of the Kubernetes API for clients, or `None` without a load balancer.
    pub(crate) fn endpoint(&self) -> Option<String> {
        client_endpoint(&self.anchor, &self.state.api_address)
    }

    /// Reads the cluster's secrets.
    pub(crate) async fn secrets(&self) -> Result<SecretsBundle, Diagnostics> {
        let keyring = read_keyring(&*self.cloud, &self.id, &self.anchor, &self.machines).await?;
        Ok(keyring.bundle)
    }

    /// Returns what a restore must know besides the secrets, as far as the machines' tags say it.
    pub(crate) fn details(&self) -> ClusterDetails {
        let tags = || self.machines.iter().map(|machine| &machine.tags);
        let contract = tags().find_map(|tags| tags.get(CONTRACT_TAG));
        ClusterDetails {
            config_contract: contract.and_then(|version| TalosVersion::parse(version).ok()),
            ca_generation: tags().map(|tags| generation_in(tags, CAS_TAG)).max(),
            ..ClusterDetails::default()
        }
    }

    /// Asks each node for its machine config and its image.
    pub(crate) async fn export_nodes(
        &self,
        secrets: &SecretsBundle,
    ) -> Result<Vec<(String, Result<ExportedNode, talos::client::Error>)>, Diagnostics> {
        let keyring = Keyring::new(secrets.clone(), 0);
        let (talos, _) = keyring.connect(&endpoint(&self.state.api_address))?;
        let addresses: Vec<String> = self.machines.iter().filter_map(talos_address).collect();
        let read = |client: Client| async move {
            tokio::try_join!(client.machine_config(), client.schematic())
        };
        let mut answers = talos.each(&addresses, READ_TIMEOUT, read).await;
        let export = |machine: &Machine| {
            let answer = answers.remove(&talos_address(machine)?)?;
            let node = answer.map(|(config, schematic)| ExportedNode {
                config,
                schematic,
                installer: tag(&machine.tags, CUSTOM_INSTALLER_TAG).map(str::to_owned),
            });
            Some((machine.name(), node))
        };
        Ok(self.machines.iter().filter_map(export).collect())
    }
}

pub(crate) fn has_control_plane(machines: &[Machine]) -> bool {
    machines
        .iter()
        .any(|machine| machine.role == MachineRole::ControlPlane)
}

/// Reads the secrets without a state.
pub(crate) async fn read_keyring(
    cloud: &dyn Cloud,
    id: &MemberId,
    anchor: &AnchorResource,
    machines: &[Machine],
) -> Result<Keyring, Diagnostics> {
    if !has_control_plane(machines) {
        return Err(
            Diagnostic::error(format!("Cluster `{id}` has no control-plane nodes"))
                .detail(
                    "If the creation of the cluster was interrupted, apply its configuration. If \
                     the nodes were deleted, replace the cluster with `terraform apply \
                     -replace=ADDRESS`. If no state manages the cluster, import it first.",
                )
                .into(),
        );
    }
    let secrets = secret_sources::read(cloud, anchor, machines, SecretsLocation::NoState).await?;
    let next_step = format!(
        "The cluster's secrets are required. Allow access to them, or set the environment variable \
         `TALOSCONFIG` to a talosconfig of this cluster with the role `os:admin`. Someone who has \
         access can create it with `terraform-provider-inferadb talosconfig {id}`."
    );
    match secrets.readable(anchor) {
        Ok(Some(keyring)) => Ok(keyring),
        Ok(None) => Err(
            Diagnostic::error(format!("Cannot read the secrets of cluster `{id}`"))
                .detail(format!(
                    "The cloud has no copy of the secrets that its nodes were created with.\n\n\
                     {next_step}"
                ))
                .into(),
        ),
        Err(errors) => Err(errors
            .into_iter()
            .map(|error| {
                let detail = format!("{}\n\n{next_step}", error.detail_text());
                error.detail(detail)
            })
            .collect::<Vec<_>>()
            .into()),
    }
}

pub(crate) fn missing_cluster(id: &MemberId, account: &str) -> Diagnostics {
    Diagnostic::error(format!("Cluster `{id}` does not exist"))
        .code(ProblemKind::MissingCluster.code())
        .detail(format!(
            "Account `{account}` has no resource in `{}` with the tags of cluster `{}` in region \
             `{}`, environment `{}`.",
            id.region.cloud_region, id.name, id.region.name, id.region.environment,
        ))
        .into()
}
