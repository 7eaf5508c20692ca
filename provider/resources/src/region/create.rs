//! Creates a region, or resumes an interrupted creation.

use clouds::{
    AnchorResource, AnchorTag, Cloud, OwnershipId, RegionSpec, RegionState, ResourceKind,
};
use tf_provider::{ApplyContext, Diagnostic, Diagnostics, path};

use super::RegionResource;
use super::delete::delete_unfinished_members;
use super::dns_blocks;
use super::external_dns::ExternalDns;
use super::model::RegionModel;
use super::spec::spec;
use super::state::{applied, mismatch, region_id};
use crate::capabilities::require;
use crate::diagnostics;
use crate::ids::RegionId;
use crate::ownership::{self, Decision, READY, UNFINISHED};

pub(super) async fn create(
    cx: &ApplyContext<RegionResource>,
    plan: RegionModel,
) -> Result<RegionModel, Diagnostics> {
    let id = region_id(&plan)?;
    let connection = cx
        .provider_data
        .connection_for(
            &id.to_string(),
            &id.cloud_region,
            &plan.environment,
            &plan.account_id,
        )
        .await?;
    let cloud = &*connection.cloud;
    let spec = spec(&id, &plan)?;
    let ownership_id = OwnershipId::random();
    let anchor = match find_existing(cloud, &id, &plan).await? {
        None => {
            check_dns_zones(cx, &id, &plan).await?;
            None
        }
        Some(existing) => adopt(cx, cloud, &id, &plan, &ownership_id, existing).await?,
    };
    let observer = |existing: &RegionState| {
        cx.checkpoint(&applied(&plan, existing, &ownership_id, UNFINISHED), &());
    };
    let apply = clouds::ApplyContext::new(&ownership_id, anchor.as_ref()).observed_by(&observer);
    let summary = format!("Cannot create region `{id}`");
    let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
    let region = cloud.apply_region(&spec, &apply).await.map_err(failed)?;
    let anchor = &anchor.unwrap_or_else(|| new_anchor(&id, &ownership_id, &region));
    ExternalDns {
        provider: &cx.provider_data,
        id: &id,
        anchor,
    }
    .apply(&plan, &spec, &region)
    .await?;
    cloud
        .tag_anchor(anchor, &AnchorTag::Finished)
        .await
        .map_err(failed)?;
    warn_of_idle_timeout(cx, &spec, &region);
    Ok(applied(&plan, &region, &ownership_id, READY))
}

/// The timeout is only a comfort, so the apply succeeds without it.
pub(super) fn warn_of_idle_timeout(
    cx: &ApplyContext<RegionResource>,
    spec: &RegionSpec,
    region: &RegionState,
) {
    let sent = spec.ingress_sizing.idle_timeout_seconds;
    let sizing = region.ingress.as_ref().and_then(|ingress| ingress.sizing);
    let reported = sizing.map_or(sent, |it| it.idle_timeout_seconds);
    if reported != sent {
        let warning = Diagnostic::warning("The ingress load balancer has another idle timeout");
        cx.warn(warning.detail(format!(
            "The provider sent {sent} as `http_idle_timeout_seconds`, and got {reported}. Let \
             clients send keepalives. To accept the value, set `ingress_idle_timeout_seconds` to \
             {reported}."
        )));
    }
}

/// Refuses DNS zones that do not exist, before the apply creates anything.
pub(super) async fn check_dns_zones(
    cx: &ApplyContext<RegionResource>,
    id: &RegionId,
    plan: &RegionModel,
) -> Result<(), Diagnostic> {
    for ((_, zone), (index, block)) in dns_blocks::zones(plan) {
        let location = dns_blocks::location(plan, block);
        let location = location.as_ref().unwrap_or(&id.cloud_region);
        let connection = cx.provider_data.connection(location).await?;
        let dns = require(connection.cloud.dns(), "DNS zones")?;
        dns.check_dns_zone(zone).await.map_err(|error| {
            diagnostics::apply_error(&format!("Cannot use the DNS zone `{zone}`"), &error)
                .at(path!("dns", [index], "zone"))
        })?;
    }
    Ok(())
}

/// An unfinished region that the create can adopt.
struct Existing {
    anchor: AnchorResource,
    duplicates: Vec<AnchorResource>,
    region: RegionState,
    /// Whether it does not fit the plan and is replaced.
    replace: bool,
}

/// Finds the region to adopt, without changing it. Fails if it is finished.
async fn find_existing(
    cloud: &dyn Cloud,
    id: &RegionId,
    plan: &RegionModel,
) -> Result<Option<Existing>, Diagnostics> {
    let summary = format!("Cannot create region `{id}`");
    let failed = |error: clouds::Error| diagnostics::apply_error(&summary, &error);
    let anchors = cloud.anchors(ResourceKind::Region).await.map_err(failed)?;
    let (anchor, duplicates) = match ownership::decide(&anchors, &id.scope(), &id.name) {
        Decision::New => return Ok(None),
        Decision::Finished(anchor) => {
            return Err(ownership::already_exists(anchor, &id.to_string()).into());
        }
        Decision::Adopt { anchor, duplicates } => (anchor, duplicates),
    };
    let Some(region) = cloud.read_region(&anchor.id).await.map_err(failed)? else {
        return Ok(None);
    };
    let replace = mismatch(plan, &region).is_some();
    Ok(Some(Existing {
        anchor: anchor.clone(),
        duplicates,
        region,
        replace,
    }))
}

/// Adopts an existing region with a new ownership ID. Returns its anchor, or `None` if it was
/// deleted because it does not fit the plan.
///
/// If this create is part of a replacement, Terraform has already removed the region from the
/// state. The checkpoints add it again before anything can fail.
async fn adopt(
    cx: &ApplyContext<RegionResource>,
    cloud: &dyn Cloud,
    id: &RegionId,
    plan: &RegionModel,
    ownership_id: &OwnershipId,
    existing: Existing,
) -> Result<Option<AnchorResource>, Diagnostics> {
    let Existing {
        anchor,
        duplicates,
        region,
        replace,
    } = existing;
    let checkpoint = |ownership_id: &OwnershipId| {
        cx.checkpoint(&applied(plan, &region, ownership_id, UNFINISHED), &());
    };
    if let Some(previous) = &anchor.ownership_id {
        checkpoint(previous);
    }
    for anchor in &duplicates {
        ExternalDns {
            provider: &cx.provider_data,
            id,
            anchor,
        }
        .delete()
        .await?;
    }
    ownership::adopt(cloud, &anchor, &duplicates, ownership_id).await?;
    checkpoint(ownership_id);
    check_dns_zones(cx, id, plan).await?;
    if replace {
        delete_unfinished_members(cloud, id, &anchor).await?;
        ExternalDns {
            provider: &cx.provider_data,
            id,
            anchor: &anchor,
        }
        .delete()
        .await?;
        let failed = |error: clouds::Error| {
            diagnostics::apply_error(&format!("Cannot replace region `{id}`"), &error)
        };
        cloud
            .delete_region(&anchor.id, ownership_id)
            .await
            .map_err(failed)?;
        return Ok(None);
    }
    Ok(Some(AnchorResource {
        ownership_id: Some(ownership_id.clone()),
        ..anchor
    }))
}

/// Returns the anchor of a region that was just created.
fn new_anchor(id: &RegionId, ownership_id: &OwnershipId, region: &RegionState) -> AnchorResource {
    AnchorResource {
        kind: ResourceKind::Region,
        id: region.anchor_id.clone(),
        scope: id.scope(),
        name: id.name.clone(),
        ownership_id: Some(ownership_id.clone()),
        finished: false,
        network_id: Some(region.network_id.clone()),
        cidr: region.cidr,
        tags: region.tags.clone(),
    }
}
