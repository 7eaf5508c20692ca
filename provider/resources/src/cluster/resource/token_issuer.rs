//! The issuer of service-account tokens, which the cloud trusts so that pods can assume roles.

use std::collections::BTreeMap;

use clouds::{
    AnchorResource, Cloud, ClusterRef, ClusterState, TokenIssuer, TokenIssuerSpec, issuer_documents,
};
use talos::secrets::SecretsBundle;
use tf_provider::{Diagnostic, Diagnostics, Value};

use crate::capabilities::require;
use crate::cluster::access::region_context::RegionContext;
use crate::cluster::model::ClusterModel;
use crate::diagnostics;
use crate::values::{string_map, unknown_at_apply};

/// Publishes the documents of the issuer and registers it with the cloud, if the cluster has
/// `cloud_integration`. Sets its attributes in the plan.
pub(super) async fn apply(
    region_context: &RegionContext,
    cluster: &ClusterState,
    plan: &mut ClusterModel,
    bundle: &SecretsBundle,
) -> Result<(), Diagnostics> {
    if !plan.has_integration() {
        return Ok(());
    }
    let name = plan.name.require("name")?;
    let summary = format!("Cannot publish the OIDC issuer of cluster `{name}`");
    let spec = TokenIssuerSpec {
        url: plan.oidc_issuer_url.as_str().map(str::to_owned),
        keys: public_keys(bundle)?,
        tags: string_map(&plan.tags_all).ok_or_else(|| unknown_at_apply("tags_all"))?,
    };
    let cluster = ClusterRef {
        scope: region_context.scope(),
        name: name.to_owned(),
        anchor_id: cluster.anchor_id.clone(),
    };
    let issuer = require(region_context.cloud.token_issuers(), "token issuers")?
        .apply_token_issuer(&cluster, &spec)
        .await;
    let issuer = issuer.map_err(|error| diagnostics::apply_error(&summary, &error))?;
    set_attributes(plan, &issuer, &spec.keys);
    Ok(())
}

/// Returns the out-of-band changes to the issuer. Without the secrets, the published keys cannot be
/// compared.
pub(super) async fn drift(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    bundle: Option<&SecretsBundle>,
) -> clouds::Result<Vec<String>> {
    let Some(issuers) = cloud.token_issuers() else {
        return Ok(Vec::new());
    };
    let keys = bundle.and_then(|bundle| bundle.service_account_keys().ok());
    issuers.token_issuer_drift(anchor, keys.as_deref()).await
}

/// Returns the public keys of the cluster's service accounts.
fn public_keys(bundle: &SecretsBundle) -> Result<String, Diagnostics> {
    bundle.service_account_keys().map_err(|error| {
        Diagnostic::error("Pods of this cluster cannot assume roles")
            .detail(format!(
                "The cloud cannot verify their tokens: {error}. Set `cloud_integration = false`."
            ))
            .at(tf_provider::path!("cloud_integration"))
            .into()
    })
}

/// Sets the attributes of the issuer.
fn set_attributes(model: &mut ClusterModel, issuer: &TokenIssuer, keys: &str) {
    let documents = issuer_documents(&issuer.url, keys).into_iter();
    let documents: BTreeMap<String, Value<String>> = documents
        .map(|(path, content)| (path, content.into()))
        .collect();
    model.oidc_documents = documents.into();
    model.oidc_issuer_url = issuer.url.as_str().into();
    model.oidc_provider_id = issuer.provider_id.clone().into();
}

/// Copies `cloud_integration` and the attributes that follow from it.
pub(super) fn copy_attributes(from: &ClusterModel, to: &mut ClusterModel) {
    to.cloud_integration = from.cloud_integration.clone();
    to.cloud_cluster_id = from.cloud_cluster_id.clone();
    to.oidc_issuer_url = from.oidc_issuer_url.clone();
    to.oidc_provider_id = from.oidc_provider_id.clone();
    to.oidc_documents = from.oidc_documents.clone();
    to.previous_issuer_url = from.previous_issuer_url.clone();
}

/// Sets the same attributes to what the cloud has recorded, for an import, or after an interrupted
/// apply has switched the issuer.
pub(super) fn read_attributes(
    model: &mut ClusterModel,
    cluster: &ClusterState,
    bundle: &SecretsBundle,
) -> Result<(), Diagnostics> {
    let (Some(issuer), Some(integration)) = (&cluster.token_issuer, &cluster.integration) else {
        return Ok(());
    };
    set_attributes(model, issuer, &public_keys(bundle)?);
    model.cloud_integration = true.into();
    model.cloud_cluster_id = integration.cluster_id.as_str().into();
    model.previous_issuer_url = integration.previous_issuer.clone().into();
    Ok(())
}
