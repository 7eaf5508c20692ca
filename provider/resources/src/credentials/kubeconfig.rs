//! The ephemeral resource `inferadb_kubeconfig`.

use tf_provider::{EphemeralResource, Lease, Model, OpenResult, ReadContext, Value};

use super::{Issuer, validators};
use crate::cluster::{ADMIN_GROUP, Api};
use crate::ids;
use crate::provider_data::ProviderData;
use crate::values::{strings, unknown_at_apply};

/// Short-lived credentials for the Kubernetes API of a cluster, for example for the provider
/// `hashicorp/kubernetes`. Terraform stores them neither in the state nor in plans.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct Kubeconfig {
    /// `id` of the `inferadb_cluster`.
    #[attr(required, validate = ids::check_member)]
    cluster_id: Value<String>,
    /// Kubernetes groups of the user. Every cluster binds `inferadb:admins` to the role
    /// `cluster-admin`. The user's name is that of the provider's credentials in the cloud.
    #[attr(optional, default = vec![ADMIN_GROUP.into()], validate = validators::groups)]
    groups: Value<Vec<Value<String>>>,
    /// How long the credentials are valid, such as `90m` or `3h`. They are not renewed during a
    /// run, so choose more time than the longest apply takes.
    #[attr(optional, default = "1h", validate = validators::ttl)]
    ttl: Value<String>,
    /// URL of the Kubernetes API.
    #[attr(computed)]
    host: Value<String>,
    /// Certificate of the cluster's CA, in PEM format.
    #[attr(computed)]
    cluster_ca_certificate: Value<String>,
    /// Client certificate, in PEM format.
    #[attr(computed, sensitive)]
    client_certificate: Value<String>,
    /// Key of the client certificate, in PEM format.
    #[attr(computed, sensitive)]
    client_key: Value<String>,
    /// Kubeconfig with the same credentials.
    #[attr(computed, sensitive)]
    kubeconfig: Value<String>,
}

/// The `inferadb_kubeconfig` ephemeral resource.
pub(crate) struct KubeconfigResource;

impl EphemeralResource for KubeconfigResource {
    const NAME: &'static str = "kubeconfig";
    type ProviderData = ProviderData;
    type Model = Kubeconfig;
    type Private = ();

    async fn open(
        &self,
        cx: &ReadContext<ProviderData>,
        mut config: Kubeconfig,
    ) -> OpenResult<Self> {
        let issuer = Issuer::open(
            &cx.provider_data,
            config.cluster_id.require("cluster_id")?,
            "`cluster_id`",
            Api::Kubernetes,
        )
        .await?;
        let ttl = super::ttl(&config.ttl)?;
        let groups = strings(&config.groups).ok_or_else(|| unknown_at_apply("groups"))?;
        let credentials = issuer.kubernetes(None, &groups, ttl).await?;
        config.host = credentials.host.into();
        config.cluster_ca_certificate = credentials.ca_certificate.into();
        config.client_certificate = credentials.client_certificate.into();
        config.client_key = credentials.client_key.to_string().into();
        config.kubeconfig = credentials.kubeconfig.to_string().into();
        Ok((config, Lease::default()))
    }
}
