//! The secrets that a plan works with, and the checks of where they are stored.

use std::borrow::Cow;

use clouds::ProviderType;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, path};

use super::context::Context;
use crate::cluster::access::keyring::Keyring;
use crate::cluster::access::secret_sources::{self, Secrets, SecretsLocation};
use crate::cluster::access::secrets;
use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::cluster::resource::unchecked;
use crate::cluster::spec::cluster::Spec;
use crate::cluster::state::private::ClusterPrivate;
use crate::provider_data::ProviderData;
use crate::{diagnostics, ownership};

/// Checks the content of `secrets_wo`.
pub(super) fn validate(config: &ClusterModel, diagnostics: &mut Diagnostics) {
    diagnostics.extend(secrets::of_user(config).err());
}

/// Keeps the secrets of a new cluster out of the state, unless its cloud has no other place.
pub(super) fn plan_location(cloud: ProviderType, config: &ClusterModel, plan: &mut ClusterModel) {
    if config.secrets_in_state.is_null() {
        let secret_store = cloud.descriptor().capabilities.cluster_secrets;
        plan.secrets_in_state = (!secret_store.is_supported()).into();
    }
}

/// Refuses the attributes that contradict the planned `secrets_in_state`.
pub(super) fn check_location(context: Context<'_>, errors: &mut Diagnostics) {
    let Context { config, plan, .. } = context;
    if config.secrets_wo.is_known() && plan.secrets_in_state.known() == Some(&true) {
        errors.push(
            Diagnostic::error("The state would have the secrets in `secrets_wo`")
                .detail("Set `secrets_in_state = false`.")
                .at(path!("secrets_wo")),
        );
    }
    if plan.uses_secret_store() && config.credentials_in_state.known() == Some(&true) {
        errors.push(
            Diagnostic::error("`credentials_in_state` requires `secrets_in_state = true`")
                .detail(
                    "The state would have admin credentials. Remove `credentials_in_state`, and \
                     use the ephemeral resources `inferadb_kubeconfig` and `inferadb_talosconfig`. \
                     To store the credentials and the CA keys in the state, set \
                     `secrets_in_state = true`.",
                )
                .at(path!("credentials_in_state")),
        );
    }
}

/// Warns that moving the secrets does not take them from those who have them.
pub(super) fn warn_about_move(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
    plan: &ClusterModel,
) {
    if plan.uses_secret_store() && !prior.uses_secret_store() {
        cx.warn(
            Diagnostic::warning("Earlier versions of the state keep the cluster's secrets")
                .detail(
                    "After this apply, delete them and all saved plans. To revoke the Talos and \
                     Kubernetes CAs too, increase `ca_generation` in a later apply.",
                )
                .at(path!("secrets_in_state")),
        );
    }
}

/// Returns the private state with the secrets of the secret store. A caller who cannot read them
/// gets placeholders, with which the plan can still compare the configuration with the state.
pub(in crate::cluster::resource) async fn with_keyring<'p>(
    cx: &PlanContext<ProviderData>,
    private: Option<&'p ClusterPrivate>,
    prior: &ClusterModel,
) -> Result<Option<Cow<'p, ClusterPrivate>>, Diagnostics> {
    let Some(private) = private.filter(|_| prior.uses_secret_store()) else {
        return Ok(private.map(Cow::Borrowed));
    };
    // If the refresh could not read the secrets, no plan uses them. The plan during the apply must
    // have the same result, even if it runs with more permissions.
    let stored = if private.is_assumed {
        None
    } else {
        load(cx, prior).await?
    };
    let mut private = private.clone();
    private.is_assumed = stored.is_none();
    private.keyring = stored;
    if let Some(spec) = Spec::parse(prior).filter(|_| private.is_assumed) {
        let keyring = Keyring::new(secrets::placeholder()?, spec.ca_generation);
        let facts = private.facts.map(|facts| facts.running(&spec, &keyring));
        private.facts = facts.transpose()?;
        private.keyring = Some(keyring);
    }
    Ok(Some(Cow::Owned(private)))
}

async fn load(
    cx: &PlanContext<ProviderData>,
    prior: &ClusterModel,
) -> Result<Option<Keyring>, Diagnostics> {
    let region = parse_region_id(&prior.region_id)?.cloud_region;
    let Some(connection) = cx.provider_data.connection_if_known(&region).await? else {
        return Ok(None);
    };
    let cloud = connection.cloud.as_ref();
    let summary = format!("Cannot read cluster `{}`", prior.name.display());
    let failed = |error| Diagnostics::from(diagnostics::read_error(&summary, &error));
    let ownership_id = prior.ownership_id.require("ownership_id")?;
    let anchor = ownership::owned_cluster(cloud, ownership_id, prior.anchor_id.as_str()).await;
    let Some(anchor) = &anchor.map_err(failed)? else {
        return Ok(None);
    };
    let machines = cloud.machines(&anchor.id).await.map_err(failed)?;
    match secret_sources::read(cloud, anchor, &machines, SecretsLocation::SecretStore).await? {
        Secrets::Denied(error) => {
            let (summary, detail) = unchecked::without_secrets(&anchor.name, &error);
            cx.warn(Diagnostic::warning(summary).detail(detail));
            Ok(None)
        }
        secrets => secrets.readable(anchor),
    }
}
