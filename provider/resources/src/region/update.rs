//! Updates a region in place.

use clouds::{AnchorTag, OwnershipId, RegionSpec, ResourceKind};
use tf_provider::{ApplyContext, Diagnostic, Diagnostics};

use super::RegionResource;
use super::create::{check_dns_zones, warn_of_idle_timeout};
use super::dns_blocks;
use super::external_dns::ExternalDns;
use super::model::RegionModel;
use super::read::is_missing_in_inventory;
use super::spec::spec;
use super::state::{applied, region_id};
use crate::diagnostics;
use crate::ownership::{self, READY};

pub(super) async fn update(
    cx: &ApplyContext<RegionResource>,
    prior: &RegionModel,
    plan: RegionModel,
) -> Result<RegionModel, Diagnostics> {
    let id = region_id(prior)?;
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
    let spec = spec(&id, &plan)?;
    if plan.dns != prior.dns {
        check_dns_zones(cx, &id, &plan).await?;
    }

    let summary = format!("Cannot update region `{id}`");
    let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
    let ownership_id = OwnershipId(prior.ownership_id.require("ownership_id")?.clone());
    if is_missing_in_inventory(cloud, &id, prior)
        .await
        .map_err(failed)?
    {
        let restore = clouds::ApplyContext::new(&ownership_id, None);
        cloud.apply_region(&spec, &restore).await.map_err(failed)?;
    }
    let anchor = ownership::owned_region(
        cloud,
        &id.scope(),
        &ownership_id.0,
        prior.network_id.as_str(),
    )
    .await
    .map_err(failed)?;
    let anchor =
        &anchor.ok_or_else(|| ownership::missing(ResourceKind::Region, &id.to_string()))?;
    // If the update fails, the state stays as it was. The next refresh shows what has changed.
    let apply = clouds::ApplyContext::new(&ownership_id, Some(anchor));
    let first = with_prior_records(prior, &plan, &spec)?;
    let mut region = cloud.apply_region(&first, &apply).await.map_err(failed)?;
    ExternalDns {
        provider: &cx.provider_data,
        id: &id,
        anchor,
    }
    .apply(&plan, &spec, &region)
    .await?;
    if first != spec {
        region = cloud.apply_region(&spec, &apply).await.map_err(failed)?;
    }
    if !anchor.finished {
        cloud
            .tag_anchor(anchor, &AnchorTag::Finished)
            .await
            .map_err(failed)?;
    }
    warn_of_idle_timeout(cx, &spec, &region);
    Ok(applied(&plan, &region, &ownership_id, READY))
}

/// Keeps the records that leave the region's own cloud, if the plan has records on another one.
/// Those are written later, and a new record must exist before an old one is deleted.
fn with_prior_records(
    prior: &RegionModel,
    plan: &RegionModel,
    spec: &RegionSpec,
) -> Result<RegionSpec, Diagnostic> {
    let mut spec = spec.clone();
    if !dns_blocks::external(plan).is_empty() {
        let mut leaving = dns_blocks::specs(&dns_blocks::own(prior))?;
        leaving.retain(|old| spec.dns.iter().all(|new| new.fqdn() != old.fqdn()));
        spec.dns.extend(leaving);
    }
    Ok(spec)
}
