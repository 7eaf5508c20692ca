//! The Route 53 records of a region on another cloud: A records with the address of its ingress
//! load balancer.

use std::collections::BTreeSet;

use clouds::{DnsSpec, DnsState, Error, ExternalRecords, Result};

use super::hosted_zone::{self, hosted_zone};
use super::record_sets::Target;
use super::records::Records;
use crate::client::Aws;
use crate::naming;
use crate::tags::Tags;

/// Leaves out zones that no longer exist.
async fn find(aws: &Aws, records: &ExternalRecords) -> Result<Records> {
    let mut zones = BTreeSet::new();
    for zone in &records.zones {
        match hosted_zone(aws, zone).await {
            Err(Error::NotFound { .. }) => {}
            id => zones.extend([id?]),
        }
    }
    // A caller reference has at most 64 characters.
    let check_owner = naming::digest(&[records.owner.as_str()], 24);
    Records::read(aws, &records.owner, &check_owner, &zones).await
}

pub(crate) async fn apply(
    aws: &Aws,
    records: &ExternalRecords,
    specs: &[DnsSpec],
    address: &str,
    tags: &Tags,
) -> Result<()> {
    let desired = hosted_zone::group(aws, specs).await?;
    find(aws, records)
        .await?
        .apply(
            aws,
            &desired,
            Target::Address(address),
            (&records.scope, tags),
        )
        .await
}

pub(crate) async fn read(
    aws: &Aws,
    records: &ExternalRecords,
    address: Option<&str>,
) -> Result<(Vec<DnsState>, Vec<String>)> {
    Ok(find(aws, records).await?.describe(address))
}

pub(crate) async fn delete(aws: &Aws, records: &ExternalRecords) -> Result<()> {
    find(aws, records).await?.delete(aws).await
}
