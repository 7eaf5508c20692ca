//! Deletes a region that no longer has clusters or backup stores.

use clouds::{AnchorResource, Cloud, OwnershipId, ResourceKind};
use tf_provider::{ApplyContext, Diagnostic, Diagnostics};

use super::RegionResource;
use super::external_dns::ExternalDns;
use super::model::RegionModel;
use super::state::{region_id, replacement_key};
use crate::diagnostics;
use crate::ids::RegionId;
use crate::names::resource_type;
use crate::ownership::{self, ReplacementKey};

pub(super) async fn delete(
    cx: &ApplyContext<RegionResource>,
    planned: &ReplacementKey,
    prior: &RegionModel,
) -> Result<(), Diagnostics> {
    let id = region_id(prior)?;
    if planned.keeps(&replacement_key(&id, prior), prior.status.as_str()) {
        tracing::info!(region = %id, "keeping the unfinished region for the create that follows");
        return Ok(());
    }
    let connection = cx
        .provider_data
        .connection_for(
            &id.to_string(),
            &id.cloud_region,
            &prior.environment,
            &prior.account_id,
        )
        .await?;
    let cloud = &*connection.cloud;
    let summary = format!("Cannot delete region `{id}`");
    let failed = |error: clouds::Error| diagnostics::delete_error(&summary, &error);

    let ownership_id = OwnershipId(prior.ownership_id.require("ownership_id")?.clone());
    let anchor = ownership::owned_region(
        cloud,
        &id.scope(),
        &ownership_id.0,
        prior.network_id.as_str(),
    )
    .await
    .map_err(failed)?;
    let Some(anchor) = anchor else {
        tracing::info!(region = %id, "the region is already deleted, or another state has adopted it");
        return Ok(());
    };
    delete_unfinished_members(cloud, &id, &anchor).await?;
    ExternalDns {
        provider: &cx.provider_data,
        id: &id,
        anchor: &anchor,
    }
    .delete()
    .await?;
    cloud
        .delete_region(&anchor.id, &ownership_id)
        .await
        .map_err(failed)?;
    Ok(())
}

/// Deletes the unfinished clusters and backup stores of a region. Fails if it has finished ones.
pub(super) async fn delete_unfinished_members(
    cloud: &dyn Cloud,
    id: &RegionId,
    region: &AnchorResource,
) -> Result<(), Diagnostics> {
    let summary = format!("Cannot delete region `{id}`");
    let failed = |error: clouds::Error| diagnostics::delete_error(&summary, &error);
    let members = members(cloud, region).await.map_err(failed)?;
    if let Some(error) = in_use(id, &members) {
        return Err(error.into());
    }
    for member in &members {
        ownership::delete_unfinished(cloud, member)
            .await
            .map_err(failed)?;
    }
    Ok(())
}

/// Lists the clusters and backup stores of a region.
pub(super) async fn members(
    cloud: &dyn Cloud,
    region: &AnchorResource,
) -> clouds::Result<Vec<AnchorResource>> {
    let mut members = ownership::clusters(cloud, region).await?;
    members.extend(cloud.anchors(ResourceKind::Backup).await?);
    members.retain(|anchor| anchor.scope == region.scope && !anchor.is_kept());
    Ok(members)
}

/// Lists the finished members for an error message. Returns `None` if there are none.
pub(super) fn list_finished(members: &[AnchorResource]) -> Option<String> {
    let finished: Vec<String> = members
        .iter()
        .filter(|anchor| anchor.finished)
        .map(|anchor| {
            format!(
                "`{}` `{}` (`{}`)",
                resource_type(anchor.kind),
                anchor.name,
                anchor.id
            )
        })
        .collect();
    (!finished.is_empty()).then(|| finished.join(", "))
}

fn in_use(id: &RegionId, members: &[AnchorResource]) -> Option<Diagnostic> {
    let existing = list_finished(members)?;
    Some(
        Diagnostic::error(format!("Region `{id}` is in use")).detail(format!(
            "It contains {existing}. Nothing was deleted.\n\nDestroy these resources first. If no \
             state manages them, import them to destroy them."
        )),
    )
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn only_finished_members_prevent_the_delete() {
        let id: RegionId = "production/aws/us-east-1/nyc1".parse().unwrap();
        let member = |kind, name: &str, finished| AnchorResource {
            kind,
            id: format!("id-of-{name}"),
            scope: id.scope(),
            name: name.into(),
            ownership_id: None,
            finished,
            network_id: None,
            cidr: None,
            tags: BTreeMap::new(),
        };
        let unfinished = member(ResourceKind::Cluster, "test", false);
        assert_eq!(in_use(&id, &[]), None);
        assert_eq!(in_use(&id, std::slice::from_ref(&unfinished)), None);
        insta::assert_snapshot!(
            in_use(&id, &[member(ResourceKind::Cluster, "prod", true), member(ResourceKind::Backup, "fdb", true), unfinished]).unwrap(),
            @r"
        Region `production/aws/us-east-1/nyc1` is in use: It contains `inferadb_cluster` `prod` (`id-of-prod`), `inferadb_fdb_backup` `fdb` (`id-of-fdb`). Nothing was deleted.

        Destroy these resources first. If no state manages them, import them to destroy them.
        "
        );
    }
}
