//! The VPC of a region, which is its anchor.

use std::time::Duration;

use aws_sdk_ec2::types::{
    AttributeBooleanValue, ResourceType, VpcAttributeName, VpcCidrBlockAssociation,
    VpcCidrBlockStateCode,
};
use clouds::{
    AnchorResource, ApplyContext, Error, OwnershipId, RegionSpec, RegionState, ResourceKind, Result,
};
use futures_util::future::try_join;
use ipnet::Ipv4Net;

use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;
use crate::failure::{Class, Failure, is_gone};
use crate::inventory::{CACHED, FRESH};
use crate::{anchors, naming, tags};

/// How long to look for the new VPC if the response of `CreateVpc` was lost.
const LOST_RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of lost responses until the apply fails.
const MAX_LOST_RESPONSES: u32 = 5;

/// Lists ID and CIDR block of every VPC. A VPC with secondary blocks is listed once for each.
pub(crate) async fn cidr_blocks(aws: &Aws) -> Result<Vec<(String, Ipv4Net)>> {
    let vpcs = aws.vpcs(CACHED).await?;
    let mut cidr_blocks = Vec::new();
    for vpc in vpcs.iter() {
        let id = vpc.vpc_id().unwrap_or_default();
        let secondary = vpc
            .cidr_block_association_set()
            .iter()
            .filter(|part| is_in_use(part))
            .filter_map(|part| part.cidr_block());
        let mut blocks: Vec<Ipv4Net> = vpc
            .cidr_block()
            .into_iter()
            .chain(secondary)
            .filter_map(|block| block.parse().ok())
            .collect();
        blocks.sort();
        blocks.dedup();
        cidr_blocks.extend(blocks.into_iter().map(|block| (id.to_owned(), block)));
    }
    Ok(cidr_blocks)
}

/// EC2 keeps listing a block for a while after it was removed, or could not be added.
fn is_in_use(block: &VpcCidrBlockAssociation) -> bool {
    !matches!(
        block.cidr_block_state().and_then(|state| state.state()),
        Some(VpcCidrBlockStateCode::Disassociated | VpcCidrBlockStateCode::Failed)
    )
}

/// Returns the VPC to work on: the given one, an existing one of this region, or a new one.
pub(crate) async fn ensure_anchor(
    aws: &Aws,
    spec: &RegionSpec,
    cidr: Ipv4Net,
    cx: &ApplyContext<'_, RegionState>,
) -> Result<AnchorResource> {
    if let Some(given) = cx.anchor {
        let deleted = || Error::NotFound {
            object: format!("network `{}` of region `{}`", given.id, spec.scope.region),
            message: "it was deleted during this run. Plan again".to_owned(),
        };
        let anchor = anchors::find(aws, ResourceKind::Region, &given.id, FRESH)
            .await?
            .ok_or_else(deleted)?;
        return anchors::adopt(aws, anchor, cx.ownership_id).await;
    }
    if let Some(anchor) = existing(aws, spec).await?.into_iter().next() {
        return anchors::adopt(aws, anchor, cx.ownership_id).await;
    }
    create(aws, spec, cidr, cx.ownership_id).await
}

/// Lists the VPCs that were created for this region. The first one is kept.
async fn existing(aws: &Aws, spec: &RegionSpec) -> Result<Vec<AnchorResource>> {
    let all = anchors::regions(aws, FRESH).await?;
    Ok(all
        .into_iter()
        .filter(|anchor| anchor.scope == spec.scope && !anchors::is_in_existing_vpc(anchor))
        .collect())
}

/// Creates the VPC.
///
/// `CreateVpc` has no client token, so the new VPC is looked up by its ownership ID, also if the
/// response was lost. If another apply created one earlier, that one is kept.
async fn create(
    aws: &Aws,
    spec: &RegionSpec,
    cidr: Ipv4Net,
    ownership_id: &OwnershipId,
) -> Result<AnchorResource> {
    let display = naming::region_name(&spec.scope);
    let common = tags::with_topology(tags::common(&spec.scope, &display, &spec.tags), spec);
    let tags = tags::of_anchor(
        common,
        ResourceKind::Region,
        &spec.scope.region,
        ownership_id,
    );
    let mut lost = 0;
    let (keep, duplicates) = loop {
        match create_vpc(aws, spec, cidr, &tags).await {
            Ok(()) => {
                break wait_until_visible(aws, spec, ownership_id, CONSISTENCY_TIMEOUT).await?;
            }
            Err(failure) if failure.class == Class::Ambiguous && lost < MAX_LOST_RESPONSES => {
                lost += 1;
                // The outcome is unknown. If no VPC appears soon, create another one. Duplicates
                // are deleted in the end.
                if let Ok(anchors) =
                    wait_until_visible(aws, spec, ownership_id, LOST_RESPONSE_TIMEOUT).await
                {
                    break anchors;
                }
            }
            Err(failure) => return Err(failure.into()),
        }
    };
    for duplicate in duplicates
        .iter()
        .filter(|anchor| anchor.ownership_id.as_ref() == Some(ownership_id))
    {
        delete_duplicate(aws, &duplicate.id).await?;
    }
    anchors::adopt(aws, keep, ownership_id).await
}

async fn create_vpc(
    aws: &Aws,
    spec: &RegionSpec,
    cidr: Ipv4Net,
    tags: &tags::Tags,
) -> std::result::Result<(), Failure> {
    let client = &aws.clients().ec2;
    aws.call(
        Api::Ec2,
        "ec2:CreateVpc",
        format!("the network of region `{}`", spec.scope.region),
    )
    .not_idempotent()
    .send(|| {
        let request = client.create_vpc().cidr_block(cidr.trunc().to_string());
        request
            .tag_specifications(tags::ec2_specification(ResourceType::Vpc, tags))
            .send()
    })
    .await
    .map(drop)
}

/// Waits until a VPC with this ownership ID is visible. Returns the VPC to keep and its duplicates.
async fn wait_until_visible(
    aws: &Aws,
    spec: &RegionSpec,
    ownership_id: &OwnershipId,
    timeout: Duration,
) -> Result<(AnchorResource, Vec<AnchorResource>)> {
    let mut poll = Poll::new(timeout, Duration::from_secs(2));
    loop {
        let mut anchors = existing(aws, spec).await?;
        if anchors
            .iter()
            .any(|anchor| anchor.ownership_id.as_ref() == Some(ownership_id))
        {
            let duplicates = anchors.split_off(1);
            if let Some(keep) = anchors.pop() {
                return Ok((keep, duplicates));
            }
        }
        poll.pause_or_timeout(
            &format!("the network of region `{}`", spec.scope.region),
            "available",
        )
        .await?;
    }
}

/// Deletes unfinished duplicates of a region's VPC.
pub(crate) async fn delete_duplicates(aws: &Aws, spec: &RegionSpec, keep: &str) -> Result<()> {
    for duplicate in existing(aws, spec)
        .await?
        .iter()
        .filter(|anchor| anchor.id != keep && !anchor.finished)
    {
        delete_duplicate(aws, &duplicate.id).await?;
    }
    Ok(())
}

/// Deletes a duplicate, which must be empty.
async fn delete_duplicate(aws: &Aws, id: &str) -> Result<()> {
    if delete(aws, id).await? {
        return Ok(());
    }
    Err(Error::Conflict {
        object: "the network of this region".to_owned(),
        message: format!(
            "`{id}` is not empty, so another apply seems to be creating this region: wait until \
             it ends, then apply again"
        ),
    })
}

/// DNS attributes of a VPC. Instances get names if both are enabled.
#[derive(Clone, Copy)]
pub(crate) struct DnsAttributes {
    pub(crate) support: bool,
    pub(crate) host_names: bool,
}

/// Enables the DNS attributes. EC2 accepts one per call.
pub(crate) async fn enable_dns_names(aws: &Aws, vpc: &str) -> Result<()> {
    let client = &aws.clients().ec2;
    let on = || AttributeBooleanValue::builder().value(true).build();
    let enabled = dns_attributes(aws, vpc, true).await?;
    let object = format!("network `{vpc}`");
    if !enabled.support {
        aws.call(Api::Ec2, "ec2:ModifyVpcAttribute", object.as_str())
            .retry_not_found()
            .send(|| {
                client
                    .modify_vpc_attribute()
                    .vpc_id(vpc)
                    .enable_dns_support(on())
                    .send()
            })
            .await?;
    }
    if !enabled.host_names {
        aws.call(Api::Ec2, "ec2:ModifyVpcAttribute", object)
            .retry_not_found()
            .send(|| {
                client
                    .modify_vpc_attribute()
                    .vpc_id(vpc)
                    .enable_dns_hostnames(on())
                    .send()
            })
            .await?;
    }
    Ok(())
}

/// Returns the DNS attributes. `may_be_new` waits for a VPC that is not visible yet.
pub(crate) async fn dns_attributes(
    aws: &Aws,
    vpc: &str,
    may_be_new: bool,
) -> Result<DnsAttributes> {
    let client = &aws.clients().ec2;
    let ask = |attribute: VpcAttributeName| async move {
        let call = aws.call(
            Api::Ec2,
            "ec2:DescribeVpcAttribute",
            format!("network `{vpc}`"),
        );
        let call = if may_be_new {
            call.retry_not_found()
        } else {
            call
        };
        call.send(|| {
            client
                .describe_vpc_attribute()
                .vpc_id(vpc)
                .attribute(attribute.clone())
                .send()
        })
        .await
    };
    let (support, host_names) = try_join(
        ask(VpcAttributeName::EnableDnsSupport),
        ask(VpcAttributeName::EnableDnsHostnames),
    )
    .await?;
    let is_on = |value: Option<&AttributeBooleanValue>| {
        value
            .and_then(aws_sdk_ec2::types::AttributeBooleanValue::value)
            .unwrap_or(false)
    };
    Ok(DnsAttributes {
        support: is_on(support.enable_dns_support()),
        host_names: is_on(host_names.enable_dns_hostnames()),
    })
}

/// Deletes the VPC. Returns `false` while something is in it.
pub(crate) async fn delete(aws: &Aws, id: &str) -> Result<bool> {
    let client = &aws.clients().ec2;
    let deleted = aws
        .call(Api::Ec2, "ec2:DeleteVpc", format!("network `{id}`"))
        .send(|| client.delete_vpc().vpc_id(id).send())
        .await;
    is_gone(deleted)
}
