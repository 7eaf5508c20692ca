//! Deletes a cluster.

use clouds::OwnershipId;
use tf_provider::{Diagnostic, Diagnostics};

use super::{cluster_hold, inventory, listed, volumes};
use crate::cluster::access::secret_store;
use crate::cluster::model::{ClusterModel, parse_region_id};
use crate::cluster::state::private::{ClusterPrivate, PlannedPrivate};
use crate::cluster::state::recorder::Apply;
use crate::ownership::{self, ReplacementKey};
use crate::{deletion_protection, diagnostics};

/// Refuses to destroy or replace a cluster with `deletion_protection`.
pub(super) fn check_protection(prior: &ClusterModel) -> Result<(), Diagnostic> {
    let name = prior.name.display();
    deletion_protection::check_state(
        &format!("Cluster `{name}`"),
        &prior.deletion_protection,
        &prior.status,
    )
}

/// Deletes all nodes at once, then the load balancer and the firewall. Nodes do not leave etcd,
/// because the last ones cannot.
pub(super) async fn delete(
    cx: &dyn Apply,
    planned: &PlannedPrivate,
    private: &ClusterPrivate,
    prior: &ClusterModel,
) -> Result<(), Diagnostics> {
    check_protection(prior)?;
    let id = prior.id.require("id")?;
    if planned
        .replacement
        .keeps(&replacement_key(prior), prior.status.as_str())
    {
        tracing::info!(
            cluster = id,
            "keeping the unfinished cluster for the create that follows"
        );
        return Ok(());
    }
    let region_id = parse_region_id(&prior.region_id)?;
    let connection = cx
        .provider()
        .connection_for(
            id,
            &region_id.cloud_region,
            &prior.environment,
            &prior.account_id,
        )
        .await?;
    let Some(ownership_id) = prior.ownership_id.as_str() else {
        return Ok(());
    };
    let cloud = connection.cloud.as_ref();
    let summary = format!("Cannot delete cluster `{id}`");
    let failed = |error: clouds::Error| diagnostics::delete_error(&summary, &error);
    let Some(anchor) = &ownership::owned_cluster(cloud, ownership_id, prior.anchor_id.as_str())
        .await
        .map_err(failed)?
    else {
        listed::check_nothing_to_wipe(prior, &planned.erasures)?;
        if private.keyring.is_some() && inventory::is_lost(cloud, prior).await.map_err(failed)? {
            return Err(listed::only_copy_of_secrets(prior).into());
        }
        tracing::info!(
            cluster = id,
            "the cluster is already deleted, or another state has adopted it"
        );
        return Ok(());
    };
    deletion_protection::check_tag(anchor)?;
    // Restore the tags first. Otherwise, the deletion would miss a node that has lost them, and it
    // would keep running.
    let machines = private
        .machines
        .restore(cloud, &anchor.id)
        .await
        .map_err(failed)?;
    Box::pin(cluster_hold::check(
        cloud,
        anchor,
        (prior, private),
        &machines,
    ))
    .await?;
    listed::wipe(
        cx,
        cloud,
        anchor,
        (prior, private),
        &machines,
        &planned.erasures,
    )
    .await?;
    let cloud_deletes_secrets = prior
        .cloud()
        .is_some_and(|cloud| cloud.descriptor().shows_user_data);
    if listed::leaves_machines_running(prior, machines.len()) {
        // Without the secrets, nobody could get credentials for these machines, or reset them. The
        // inventory keeps whatever file it still has when the cluster is deleted.
        if let Some(keyring) = &private.keyring {
            secret_store::write_if_missing(cloud, anchor, prior, keyring).await?;
        }
    } else if !cloud_deletes_secrets {
        // The copy in the secret store goes first, because only the anchor leads to it. If the
        // deletion then fails, the user data still has the secrets.
        secret_store::delete(cloud, anchor).await.map_err(failed)?;
    }
    cloud
        .delete_cluster(
            &anchor.id,
            &OwnershipId(ownership_id.to_owned()),
            volumes::policy(prior),
        )
        .await
        .map_err(failed)?;
    if let Some(warning) = volumes::kept_warning(cloud, prior).await {
        cx.warn(warning);
    }
    Ok(())
}

/// Returns the key of a cluster in a plan or in the state. Builds the ID from the attributes,
/// because `id` can be unknown in a plan.
pub(super) fn replacement_key(model: &ClusterModel) -> ReplacementKey {
    // With an unknown value, the plan cannot keep an existing cluster.
    known_key(model).unwrap_or_default()
}

fn known_key(model: &ClusterModel) -> Option<ReplacementKey> {
    // Deleting the entries would only forget machines that have the cluster's keys.
    if model.lists_machines() {
        return Some(ReplacementKey::new(&model.configured_id()?, []));
    }
    let public_endpoint = model
        .public_endpoint
        .known()
        .map_or_else(|| "default".to_owned(), ToString::to_string);
    Some(ReplacementKey::new(
        &model.configured_id()?,
        [
            ("public_endpoint", public_endpoint),
            ("talos_version", model.canonical_talos_version()?),
            ("pod_cidr", model.pod_cidr.known()?.clone()),
            ("service_cidr", model.service_cidr.known()?.clone()),
        ],
    ))
}
