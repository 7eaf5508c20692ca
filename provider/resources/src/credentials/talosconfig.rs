//! The ephemeral resource `inferadb_talosconfig`.

use talos::credentials::ADMIN_ROLE;
use tf_provider::{EphemeralResource, Lease, Model, OpenResult, ReadContext, Value};

use super::{Issuer, validators};
use crate::cluster::Api;
use crate::ids;
use crate::provider_data::ProviderData;
use crate::values::{strings, unknown_at_apply};

/// Short-lived credentials for the Talos API of a cluster. Terraform stores them neither in the
/// state nor in plans.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct Talosconfig {
    /// `id` of the `inferadb_cluster`.
    #[attr(required, validate = ids::check_member)]
    cluster_id: Value<String>,
    /// Talos roles, such as `os:reader` or `os:operator`.
    #[attr(optional, default = vec![ADMIN_ROLE.into()], validate = validators::roles)]
    roles: Value<Vec<Value<String>>>,
    /// How long the credentials are valid, such as `90m` or `3h`. They are not renewed during a
    /// run, so choose more time than the longest apply takes.
    #[attr(optional, default = "1h", validate = validators::ttl)]
    ttl: Value<String>,
    /// Talosconfig for `talosctl`.
    #[attr(computed, sensitive)]
    talosconfig: Value<String>,
}

/// The `inferadb_talosconfig` ephemeral resource.
pub(crate) struct TalosconfigResource;

impl EphemeralResource for TalosconfigResource {
    const NAME: &'static str = "talosconfig";
    type ProviderData = ProviderData;
    type Model = Talosconfig;
    type Private = ();

    async fn open(
        &self,
        cx: &ReadContext<ProviderData>,
        mut config: Talosconfig,
    ) -> OpenResult<Self> {
        let issuer = Issuer::open(
            &cx.provider_data,
            config.cluster_id.require("cluster_id")?,
            "`cluster_id`",
            Api::Talos,
        )
        .await?;
        let ttl = super::ttl(&config.ttl)?;
        config.talosconfig = issuer
            .talosconfig(
                &strings(&config.roles).ok_or_else(|| unknown_at_apply("roles"))?,
                ttl,
            )?
            .to_string()
            .into();
        Ok((config, Lease::default()))
    }
}
