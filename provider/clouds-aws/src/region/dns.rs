//! The Route 53 records of a region on AWS: aliases of its ingress load balancer.
//!
//! The anchor's tag names a zone before the region has a record in it, and until it has none.

use std::collections::BTreeSet;

use aws_sdk_elasticloadbalancingv2::types::LoadBalancer;
use clouds::{AnchorResource, RegionSpec, ResourceKind, Result};

use super::hosted_zone::SpecsByZone;
use super::record_sets::Target;
use super::records::Records;
use crate::client::Aws;
use crate::{anchors, tags};

fn noted_zones(anchor: &AnchorResource) -> BTreeSet<String> {
    let ids = anchor.tags.get(tags::DNS_ZONES).into_iter();
    ids.flat_map(|ids| ids.split_whitespace())
        .map(str::to_owned)
        .collect()
}

async fn note_zones(aws: &Aws, anchor: &AnchorResource, zones: &BTreeSet<String>) -> Result<()> {
    let mut set = tags::Tags::new();
    let mut removed = Vec::new();
    if zones.is_empty() {
        removed.push(tags::DNS_ZONES);
    } else {
        let ids: Vec<&str> = zones.iter().map(String::as_str).collect();
        set.insert(tags::DNS_ZONES.to_owned(), ids.join(" "));
    }
    anchors::update_tags(aws, ResourceKind::Region, &anchor.id, &set, &removed).await
}

async fn find(aws: &Aws, anchor: &AnchorResource, zones: &BTreeSet<String>) -> Result<Records> {
    let scope = &anchor.scope;
    let region_id = [&scope.environment, "aws", aws.region(), &scope.region].join("/");
    Records::read(aws, &region_id, &anchor.id, zones).await
}

/// Makes the desired records the only ones of the region.
pub(super) async fn ensure(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    desired: &SpecsByZone<'_>,
    balancer: &LoadBalancer,
) -> Result<()> {
    let noted = noted_zones(anchor);
    let kept: BTreeSet<String> = desired.keys().cloned().collect();
    let all = &noted | &kept;
    if all != noted {
        note_zones(aws, anchor, &all).await?;
    }
    let target = Target::Balancer(balancer);
    find(aws, anchor, &all)
        .await?
        .apply(aws, desired, target, (&spec.scope, &spec.tags))
        .await?;
    if kept != all {
        note_zones(aws, anchor, &kept).await?;
    }
    Ok(())
}

/// Returns `None` without calling Route 53 if the region has no records, or Route 53 is skipped.
pub(super) async fn read(aws: &Aws, anchor: &AnchorResource) -> Result<Option<Records>> {
    let zones = noted_zones(anchor);
    if aws.settings().skip_global_services || zones.is_empty() {
        return Ok(None);
    }
    find(aws, anchor, &zones).await.map(Some)
}

/// Deletes the records and health checks.
pub(super) async fn delete(aws: &Aws, anchor: &AnchorResource) -> Result<()> {
    let records = find(aws, anchor, &noted_zones(anchor)).await?;
    records.delete(aws).await
}
