//! Short-lived credentials for existing clusters, which no state contains.
//!
//! `kubeconfig` and `talosconfig` are ephemeral resources for configurations. `cli` issues the same
//! credentials to people.

mod kubeconfig;
mod talosconfig;
mod user;
mod validators;

use clouds::{MachineRole, MachineStatus};
use talos::client::Identity;
use talos::credentials;
use talos::kubernetes::KubernetesClient;
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics, Value, path};
use zeroize::Zeroizing;

use crate::cluster::{ADMIN_GROUP, ExistingCluster, RUN_LIFETIME, endpoint, host, talos_addresses};
use crate::ids::MemberId;
use crate::provider_data::ProviderData;

pub(crate) use kubeconfig::KubeconfigResource;
pub(crate) use talosconfig::TalosconfigResource;
pub(crate) use validators::{check_role, parse_ttl};

/// Returns the lifetime in the attribute `ttl`.
fn ttl(ttl: &Value<String>) -> Result<time::Duration, Diagnostic> {
    let text = ttl.require("ttl")?;
    parse_ttl(text).map_err(|problem| {
        Diagnostic::error("Invalid `ttl`")
            .detail(problem)
            .at(path!("ttl"))
    })
}

/// Issues credentials for a cluster.
pub(crate) struct Issuer {
    cluster: ExistingCluster,
    secrets: SecretsBundle,
}

/// Credentials for the Kubernetes API.
pub(crate) struct KubernetesCredentials {
    /// URL of the API.
    pub(crate) host: String,
    pub(crate) ca_certificate: String,
    pub(crate) client_certificate: String,
    pub(crate) client_key: Zeroizing<String>,
    pub(crate) kubeconfig: Zeroizing<String>,
}

impl Issuer {
    /// Finds the cluster and reads its secrets. `source` is where the ID comes from, such as ``
    /// `cluster_id` ``.
    pub(crate) async fn open(
        provider: &ProviderData,
        cluster_id: &str,
        source: &str,
    ) -> Result<Self, Diagnostics> {
        let id = MemberId::parse(cluster_id)
            .map_err(|error| Diagnostic::error("Invalid cluster ID").detail(error.to_string()))?;
        let cluster = ExistingCluster::read(provider, id, source).await?;
        let secrets = cluster.secrets().await?;
        tracing::info!(cluster = %cluster.id, "issuing short-lived credentials");
        Ok(Self { cluster, secrets })
    }

    /// Returns the name of the cluster, which is also that of its context in a talosconfig.
    pub(crate) fn cluster_name(&self) -> &str {
        &self.cluster.id.name
    }

    /// Issues credentials for the Kubernetes API. The user defaults to the caller.
    pub(crate) async fn kubernetes(
        &self,
        user: Option<&str>,
        groups: &[String],
        ttl: time::Duration,
    ) -> Result<KubernetesCredentials, Diagnostics> {
        let Self { cluster, secrets } = self;
        let host = cluster.endpoint().ok_or_else(|| self.no_load_balancer())?;
        let user = match user {
            Some(user) => user.to_owned(),
            None => user::name(cluster.cloud.as_ref()).await,
        };
        let client = credentials::kubernetes_certificate(secrets, &user, groups, ttl)
            .map_err(|error| self.failed(&error))?;
        Ok(KubernetesCredentials {
            kubeconfig: credentials::kubeconfig(secrets, &cluster.id.name, &host, &client),
            host,
            ca_certificate: secrets.kubernetes_ca().to_owned(),
            client_certificate: client.crt,
            client_key: client.key,
        })
    }

    /// Returns an administrator's client for one run of the provider. It uses the load balancer,
    /// because the record of `api_hostname` may not exist yet.
    pub(crate) fn client(&self, user: &str) -> Result<KubernetesClient, Diagnostics> {
        let Self { cluster, secrets } = self;
        let address = &cluster.state.api_address;
        if address.is_empty() {
            return Err(self.no_load_balancer());
        }
        let groups = [ADMIN_GROUP.to_owned()];
        let client = credentials::kubernetes_certificate(secrets, user, &groups, RUN_LIFETIME)
            .map_err(|error| self.failed(&error))?;
        let identity = Identity::new(secrets.kubernetes_ca(), client.crt, client.key);
        KubernetesClient::new(&endpoint(address), &identity).map_err(|error| self.failed(&error))
    }

    /// Returns a kubeconfig that has only the address and the CA of the Kubernetes API.
    pub(crate) fn kubeconfig_without_credentials(&self) -> Result<Zeroizing<String>, Diagnostics> {
        let Self { cluster, secrets } = self;
        let host = cluster.endpoint().ok_or_else(|| self.no_load_balancer())?;
        Ok(credentials::kubeconfig_without_credentials(
            secrets,
            &cluster.id.name,
            &host,
        ))
    }

    /// Issues a talosconfig. Without an API load balancer, it has the addresses of the
    /// control-plane nodes.
    pub(crate) fn talosconfig(
        &self,
        roles: &[String],
        ttl: time::Duration,
    ) -> Result<Zeroizing<String>, Diagnostics> {
        let Self { cluster, secrets } = self;
        let state = &cluster.state;
        let endpoints = match (&state.talos_api_address, state.api_address.as_str()) {
            (Some(address), _) => vec![address.clone()],
            (None, "") => talos_addresses(&cluster.machines, MachineRole::ControlPlane),
            (None, address) => vec![host(&endpoint(address)).to_owned()],
        };
        // One node, because commands for the whole cluster, such as `talosctl health`, refuse
        // several.
        let control_plane = cluster
            .machines
            .iter()
            .filter(|machine| machine.role == MachineRole::ControlPlane);
        let addressable = control_plane.filter(|machine| machine.private_ip.is_some());
        let first = addressable
            .min_by_key(|machine| (machine.status == MachineStatus::Stopped, machine.name()));
        let nodes = Vec::from_iter(
            first
                .and_then(|machine| machine.private_ip)
                .map(|ip| ip.to_string()),
        );
        let client = credentials::talos_certificate(secrets, roles, ttl)
            .map_err(|error| self.failed(&error))?;
        Ok(credentials::talosconfig(
            secrets,
            &cluster.id.name,
            &endpoints,
            &nodes,
            &client,
        ))
    }

    fn no_load_balancer(&self) -> Diagnostics {
        Diagnostic::error(format!(
            "Cluster `{}` has no API load balancer",
            self.cluster.id
        ))
        .detail(
            "It was deleted out of band, or the creation of the cluster was interrupted. \
             Apply the `inferadb_cluster`, which creates a new one. If the same configuration \
             needs these credentials, apply only the cluster first, with `terraform apply \
             -target=ADDRESS`.",
        )
        .into()
    }

    fn failed(&self, error: &dyn std::error::Error) -> Diagnostics {
        Diagnostic::error(format!(
            "Cannot issue credentials for cluster `{}`",
            self.cluster.id
        ))
        .detail(format!("{error}."))
        .into()
    }
}
