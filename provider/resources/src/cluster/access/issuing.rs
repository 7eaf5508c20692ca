//! Gets what it takes to issue credentials, also while the cloud cannot list a cluster's machines.
//!
//! The outage of one zone can fail that list, just when operators need access. Usually, the
//! machines' tags show that the secrets belong to the cluster. Without them, the API that the
//! credentials are for must show it: the server behind the cluster's load balancer must have a
//! certificate of the stored CA, and must accept a client certificate that the stored key has
//! signed. So a forged or outdated copy in the secret store still gives nobody's CA to a client.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use clouds::{Cloud, MachineRole, MachineStatus};
use talos::client::{Clients, Identity};
use talos::kubernetes::KubernetesClient;
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics};
use tokio::time::{sleep, timeout};

use super::credentials::RUN_LIFETIME;
use super::existing::{FoundCluster, client_endpoint};
use super::machines::talos_addresses;
use super::secret_store::{self, Stored};
use crate::cluster::spec::endpoints::{endpoint, host};
use crate::ids::MemberId;
use crate::provider_data::ProviderData;

const PROOF_TIMEOUT: Duration = Duration::from_secs(20);

/// The API that credentials are for.
#[derive(Clone, Copy)]
pub(crate) enum Api {
    Kubernetes,
    Talos,
}

impl Api {
    /// Returns how long only the machines are asked. A kubeconfig is the same either way, and
    /// `flux inferadb status` has 16 seconds in all. A talosconfig would lack its default node.
    fn head_start(self) -> Duration {
        match self {
            Self::Kubernetes => Duration::from_secs(2),
            Self::Talos => Duration::from_secs(10),
        }
    }
}

/// The secrets of a cluster, and the addresses for its clients.
pub(crate) struct Access {
    pub(crate) id: MemberId,
    pub(crate) cloud: Arc<dyn Cloud>,
    pub(crate) secrets: SecretsBundle,
    /// The URL of the Kubernetes API, or `None` without a load balancer.
    pub(crate) endpoint: Option<String>,
    /// The same URL without `api_hostname`.
    pub(crate) load_balancer: Option<String>,
    /// Without a load balancer, these are the addresses of the control-plane nodes.
    pub(crate) talos_endpoints: Vec<String>,
    /// One node, because commands for the whole cluster, such as `talosctl health`, refuse several.
    pub(crate) talos_node: Option<String>,
}

impl Access {
    /// `source` is where the ID comes from, such as `` `cluster_id` ``.
    pub(crate) async fn open(
        provider: &ProviderData,
        id: MemberId,
        source: &str,
        api: Api,
    ) -> Result<Self, Diagnostics> {
        let found = &FoundCluster::find(provider, id, source).await?;
        let mut listing = pin!(found.read());
        let mut proof = Box::pin(async {
            sleep(api.head_start()).await;
            Self::without_machines(found, api).await
        });
        let cluster = tokio::select! {
            biased;
            listed = &mut listing => match listed {
                Ok(cluster) => cluster,
                Err(errors) => return proof.await.map_err(|cause| with_cause(errors, cause)),
            },
            proven = &mut proof => match proven {
                Ok(access) => return Ok(access),
                Err(cause) => listing.await.map_err(|errors| with_cause(errors, cause))?,
            },
        };
        let state = &cluster.state;
        let talos_endpoints = match (&state.talos_api_address, state.api_address.as_str()) {
            (Some(address), _) => vec![address.clone()],
            (None, "") => talos_addresses(&cluster.machines, MachineRole::ControlPlane),
            (None, address) => vec![host(&endpoint(address)).to_owned()],
        };
        let machines = cluster.machines.iter();
        let first = machines
            .filter(|machine| machine.role == MachineRole::ControlPlane)
            .filter(|machine| machine.private_ip.is_some())
            .min_by_key(|machine| (machine.status == MachineStatus::Stopped, machine.name()));
        Ok(Self {
            secrets: cluster.secrets().await?,
            endpoint: cluster.endpoint(),
            load_balancer: (!state.api_address.is_empty()).then(|| endpoint(&state.api_address)),
            talos_endpoints,
            talos_node: first.and_then(|machine| Some(machine.private_ip?.to_string())),
            id: cluster.id,
            cloud: cluster.cloud,
        })
    }

    /// Returns why it fails, or `None` if the cloud's error says it all.
    async fn without_machines(found: &FoundCluster, api: Api) -> Result<Self, Option<String>> {
        let FoundCluster { anchor, cloud, .. } = found;
        let address = cloud
            .api_address(anchor)
            .await
            .ok()
            .flatten()
            .ok_or(None::<String>)?;
        if !secret_store::is_used(anchor) {
            return Err(Some(
                "Only the state and the machines have the secrets. With `secrets_in_state = \
                 false`, credentials do not need the machines."
                    .to_owned(),
            ));
        }
        let Ok(Stored::Keyring(keyring)) = secret_store::read(&**cloud, anchor).await else {
            return Err(Some(
                "The secret store does not return the secrets.".to_owned(),
            ));
        };
        let url = endpoint(&address);
        let proof = timeout(PROOF_TIMEOUT, Box::pin(prove(&keyring.bundle, &url, api))).await;
        proof
            .unwrap_or_else(|_| Err("it does not respond".to_owned()))
            .map_err(|problem| {
                format!("`{address}` does not confirm the secrets in the secret store: {problem}.")
            })?;
        tracing::warn!("the cloud does not list the machines, but the cluster accepts the secrets");
        Ok(Self {
            id: found.id.clone(),
            cloud: Arc::clone(cloud),
            secrets: keyring.bundle,
            endpoint: client_endpoint(anchor, &address),
            talos_endpoints: vec![host(&url).to_owned()],
            talos_node: None,
            load_balancer: Some(url),
        })
    }
}

/// Makes a request that only an admin may make. The load balancer can still have a target in the
/// lost zone, so a request that takes long is repeated.
async fn prove(secrets: &SecretsBundle, url: &str, api: Api) -> Result<(), String> {
    const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(4);
    let request = || async {
        match api {
            Api::Kubernetes => {
                let identity = Identity::kubernetes_admin(secrets, RUN_LIFETIME)?;
                // The node need not exist: the server tells only a client that it trusts.
                KubernetesClient::new(url, &identity)?.node("any").await?;
            }
            Api::Talos => {
                let identity = Identity::talos_admin(secrets, RUN_LIFETIME)?;
                Clients::new(&identity)?.node(host(url)).version().await?;
            }
        }
        Ok::<_, Box<dyn std::error::Error + Send + Sync>>(())
    };
    loop {
        if let Ok(result) = timeout(ATTEMPT_TIMEOUT, request()).await {
            return result.map_err(|error| error.to_string());
        }
    }
}

fn with_cause(mut errors: Diagnostics, cause: Option<String>) -> Diagnostics {
    errors.extend(cause.map(|cause| {
        Diagnostic::error("Cannot issue credentials without the list of machines").detail(cause)
    }));
    errors
}
