//! Short-lived credentials for existing clusters, which no state contains.
//!
//! `kubeconfig` and `talosconfig` are ephemeral resources for configurations. `cli` issues the same
//! credentials to people.

mod kubeconfig;
mod talosconfig;
mod user;
mod validators;

use talos::client::Identity;
use talos::credentials;
use talos::kubernetes::KubernetesClient;
use tf_provider::{Diagnostic, Diagnostics, Value, path};
use zeroize::Zeroizing;

use crate::cluster::{ADMIN_GROUP, Access, Api, RUN_LIFETIME};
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
    cluster: Access,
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
    /// Finds the cluster and reads its secrets, for credentials of one API. `source` is where the
    /// ID comes from, such as `` `cluster_id` ``.
    pub(crate) async fn open(
        provider: &ProviderData,
        cluster_id: &str,
        source: &str,
        api: Api,
    ) -> Result<Self, Diagnostics> {
        let id = MemberId::parse(cluster_id)
            .map_err(|error| Diagnostic::error("Invalid cluster ID").detail(error.to_string()))?;
        let cluster = Box::pin(Access::open(provider, id, source, api)).await?;
        tracing::info!(cluster = %cluster.id, "issuing short-lived credentials");
        Ok(Self { cluster })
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
        let (cluster, secrets) = (&self.cluster, &self.cluster.secrets);
        let host = cluster
            .endpoint
            .clone()
            .ok_or_else(|| self.no_load_balancer())?;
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
        let secrets = &self.cluster.secrets;
        let url = self.cluster.load_balancer.as_ref();
        let url = url.ok_or_else(|| self.no_load_balancer())?;
        let groups = [ADMIN_GROUP.to_owned()];
        let client = credentials::kubernetes_certificate(secrets, user, &groups, RUN_LIFETIME)
            .map_err(|error| self.failed(&error))?;
        let identity = Identity::new(secrets.kubernetes_ca(), client.crt, client.key);
        KubernetesClient::new(url, &identity).map_err(|error| self.failed(&error))
    }

    /// Returns a kubeconfig that has only the address and the CA of the Kubernetes API.
    pub(crate) fn kubeconfig_without_credentials(&self) -> Result<Zeroizing<String>, Diagnostics> {
        let (cluster, secrets) = (&self.cluster, &self.cluster.secrets);
        let host = cluster
            .endpoint
            .clone()
            .ok_or_else(|| self.no_load_balancer())?;
        Ok(credentials::kubeconfig_without_credentials(
            secrets,
            &cluster.id.name,
            &host,
        ))
    }

    /// Issues a talosconfig.
    pub(crate) fn talosconfig(
        &self,
        roles: &[String],
        ttl: time::Duration,
    ) -> Result<Zeroizing<String>, Diagnostics> {
        let (cluster, secrets) = (&self.cluster, &self.cluster.secrets);
        let client = credentials::talos_certificate(secrets, roles, ttl)
            .map_err(|error| self.failed(&error))?;
        Ok(credentials::talosconfig(
            secrets,
            &cluster.id.name,
            &cluster.talos_endpoints,
            cluster.talos_node.as_slice(),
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
