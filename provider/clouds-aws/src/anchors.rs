//! Anchor resources on AWS: the VPC of a region, the nodes' security group of a cluster, the bucket
//! of a backup store. In an existing VPC, the anchor of a region is the security group of its
//! ingress load balancer.

use std::time::Duration;

use aws_sdk_ec2::types::{SecurityGroup, Vpc};
use clouds::{
    AnchorResource, AnchorTag, Error, OwnershipId, ResourceKind, Result, Scope, Topology,
};
use futures_util::{StreamExt, TryStreamExt, stream};
use tokio::time::Instant;

use super::bucket;
use super::call::{CONSISTENCY_TIMEOUT, Poll};
use super::client::Aws;
use super::inventory::FRESH;
use super::naming;
use super::tags::{self, Tags};

/// Time after which a change of a bucket's tags that is not visible counts as overwritten.
const OVERWRITTEN_AFTER: Duration = Duration::from_secs(5);
/// Pause before a missing anchor is read again.
const SECOND_READ_DELAY: Duration = Duration::from_secs(1);

/// Returns the object with these tags as an anchor, or `None` if it is not one.
pub(crate) fn from_tags(kind: ResourceKind, id: &str, tags: Tags) -> Option<AnchorResource> {
    if tags.get(tags::KIND).map(String::as_str) != Some(tags::kind_name(kind)) {
        return None;
    }
    let scope = Scope {
        environment: tags.get(tags::ENVIRONMENT)?.clone(),
        region: tags.get(tags::REGION)?.clone(),
    };
    Some(AnchorResource {
        kind,
        id: id.to_owned(),
        name: tags.get(tags::NAME)?.clone(),
        scope,
        ownership_id: tags.get(tags::OWNERSHIP_ID).cloned().map(OwnershipId),
        finished: tags.get(tags::COMPLETION).map(String::as_str) == Some(tags::FINISHED),
        network_id: None,
        cidr: None,
        tags,
    })
}

pub(crate) fn from_vpc(vpc: &Vpc) -> Option<AnchorResource> {
    let mut anchor = from_tags(
        ResourceKind::Region,
        vpc.vpc_id()?,
        tags::from_ec2(vpc.tags()),
    )?;
    anchor.network_id.clone_from(&vpc.vpc_id);
    anchor.cidr = vpc.cidr_block().and_then(|cidr| cidr.parse().ok());
    Some(anchor)
}

/// Returns the security group of an ingress load balancer as an anchor, or `None` if it is not one.
/// `vpcs` are all VPCs.
fn from_ingress_group(group: &SecurityGroup, vpcs: &[Vpc]) -> Option<AnchorResource> {
    let mut anchor = from_tags(
        ResourceKind::Region,
        group.group_id()?,
        tags::from_ec2(group.tags()),
    )?;
    if group.group_name() != Some(naming::ingress_security_group(&anchor.scope).as_str()) {
        return None;
    }
    let vpc = vpcs.iter().find(|vpc| vpc.vpc_id() == group.vpc_id())?;
    anchor.network_id.clone_from(&vpc.vpc_id);
    anchor.cidr = vpc.cidr_block().and_then(|cidr| cidr.parse().ok());
    Some(anchor)
}

/// Returns the VPC of a region or a cluster.
pub(crate) fn vpc_id(anchor: &AnchorResource) -> &str {
    anchor.network_id.as_deref().unwrap_or_default()
}

/// Returns whether the region uses a VPC that existed before it.
pub(crate) fn is_in_existing_vpc(region: &AnchorResource) -> bool {
    vpc_id(region) != region.id
}

/// Returns whether the machines of a region have public addresses.
pub(crate) fn topology(region: &AnchorResource) -> Topology {
    region
        .tags
        .get(tags::TOPOLOGY)
        .and_then(|name| Topology::from_name(name))
        .unwrap_or_default()
}

/// Returns a security group as an anchor, or `None` if it is not one. The copy of an anchor can
/// have the same tags, but not the same name, which is unique in the VPC.
pub(crate) fn from_security_group(group: &SecurityGroup) -> Option<AnchorResource> {
    let anchor = from_tags(
        ResourceKind::Cluster,
        group.group_id()?,
        tags::from_ec2(group.tags()),
    )?;
    let name = naming::nodes_security_group(&anchor.scope, &anchor.name);
    (group.group_name() == Some(name.as_str())).then(|| AnchorResource {
        network_id: group.vpc_id.clone(),
        ..anchor
    })
}

/// Sorts finished anchors first, then the oldest.
fn sorted(mut anchors: Vec<AnchorResource>) -> Vec<AnchorResource> {
    let created = |anchor: &AnchorResource| {
        (
            anchor.tags.get(tags::CREATED).cloned().unwrap_or_default(),
            anchor.id.clone(),
        )
    };
    anchors.sort_by(|a, b| {
        b.finished
            .cmp(&a.finished)
            .then_with(|| created(a).cmp(&created(b)))
    });
    anchors
}

pub(crate) async fn regions(aws: &Aws, max_age: Duration) -> Result<Vec<AnchorResource>> {
    let (vpcs, groups) = tokio::try_join!(aws.vpcs(max_age), aws.security_groups(max_age))?;
    let in_existing = groups
        .iter()
        .filter_map(|group| from_ingress_group(group, &vpcs));
    Ok(sorted(
        vpcs.iter()
            .filter_map(from_vpc)
            .chain(in_existing)
            .collect(),
    ))
}

pub(crate) async fn clusters(aws: &Aws, max_age: Duration) -> Result<Vec<AnchorResource>> {
    Ok(sorted(
        aws.security_groups(max_age)
            .await?
            .iter()
            .filter_map(from_security_group)
            .collect(),
    ))
}

/// Lists the backup stores' anchors. S3 returns tags per bucket, so this costs a call for every
/// bucket of the region. Use [`find`] if the name is known.
pub(crate) async fn backups(aws: &Aws) -> Result<Vec<AnchorResource>> {
    let names = bucket::names(aws, aws.region()).await?;
    let anchors: Vec<Option<AnchorResource>> = stream::iter(names)
        .map(|name| async move {
            let tags = match bucket::tags(aws, aws.region(), &name).await {
                // Other people's buckets are listed too, and their policies may deny access.
                Err(Error::Denied { message, .. }) => {
                    tracing::info!(
                        bucket = name,
                        message,
                        "skipping a bucket whose tags cannot be read"
                    );
                    None
                }
                other => other?,
            };
            Ok::<_, Error>(tags.and_then(|tags| from_tags(ResourceKind::Backup, &name, tags)))
        })
        .buffer_unordered(16)
        .try_collect()
        .await?;
    Ok(sorted(anchors.into_iter().flatten().collect()))
}

/// Returns the anchor with this ID.
pub(crate) async fn find(
    aws: &Aws,
    kind: ResourceKind,
    id: &str,
    max_age: Duration,
) -> Result<Option<AnchorResource>> {
    match kind {
        ResourceKind::Region => Ok(regions(aws, max_age)
            .await?
            .into_iter()
            .find(|anchor| anchor.id == id)),
        ResourceKind::Cluster => Ok(clusters(aws, max_age)
            .await?
            .into_iter()
            .find(|anchor| anchor.id == id)),
        ResourceKind::Backup => {
            let tags = bucket::tags(aws, aws.region(), id).await?;
            Ok(tags.and_then(|tags| from_tags(ResourceKind::Backup, id, tags)))
        }
    }
}

/// Makes this ownership ID the owner of an unfinished resource.
pub(crate) async fn adopt(
    aws: &Aws,
    anchor: AnchorResource,
    ownership_id: &OwnershipId,
) -> Result<AnchorResource> {
    if anchor.ownership_id.as_ref() == Some(ownership_id) {
        return Ok(anchor);
    }
    if anchor.finished {
        return Err(anchor.ownership_mismatch());
    }
    set_tag(aws, &anchor, &AnchorTag::Owner(ownership_id.clone())).await?;
    find(aws, anchor.kind, &anchor.id, FRESH)
        .await?
        .ok_or_else(|| Error::NotFound {
            object: anchor.description(),
            message: "it was deleted during this run. Plan again".to_owned(),
        })
}

/// Sets a tag of an anchor and waits until reads show it.
pub(crate) async fn set_tag(aws: &Aws, anchor: &AnchorResource, tag: &AnchorTag) -> Result<()> {
    let (set, removed): (Tags, &[&str]) = match tag {
        AnchorTag::Owner(ownership_id) => (
            Tags::from([(tags::OWNERSHIP_ID.to_owned(), ownership_id.0.clone())]),
            &[],
        ),
        AnchorTag::Finished => (
            Tags::from([(tags::COMPLETION.to_owned(), tags::FINISHED.to_owned())]),
            &[],
        ),
        AnchorTag::Restoring(true) => (
            Tags::from([(tags::COMPLETION.to_owned(), tags::RESTORING.to_owned())]),
            &[],
        ),
        AnchorTag::Restoring(false) => (
            Tags::from([(tags::COMPLETION.to_owned(), tags::UNFINISHED.to_owned())]),
            &[],
        ),
        AnchorTag::Protected(true) => (
            Tags::from([(tags::PROTECTED.to_owned(), "true".to_owned())]),
            &[],
        ),
        AnchorTag::Protected(false) => (Tags::new(), &[tags::PROTECTED]),
        AnchorTag::Note {
            key,
            value: Some(value),
        } => (Tags::from([((*key).to_owned(), value.clone())]), &[]),
        AnchorTag::Note { key, value: None } => (Tags::new(), std::slice::from_ref(key)),
    };
    update_tags(aws, anchor.kind, &anchor.id, &set, removed).await
}

/// Sets and removes tags of an anchor and waits until reads show them.
pub(crate) async fn update_tags(
    aws: &Aws,
    kind: ResourceKind,
    id: &str,
    set: &Tags,
    removed: &[&str],
) -> Result<()> {
    match kind {
        ResourceKind::Region | ResourceKind::Cluster => {
            // Remove tags first: an interruption in between must not leave outdated ones.
            tags::delete_ec2_tags(aws, &[id.to_owned()], removed).await?;
            tags::set_ec2_tags(aws, &[id.to_owned()], set).await?;
        }
        ResourceKind::Backup => bucket::update_tags(aws, aws.region(), id, set, removed).await?,
    }
    let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
    let mut written = Instant::now();
    loop {
        let updated = find(aws, kind, id, FRESH).await?.is_some_and(|anchor| {
            set.iter()
                .all(|(key, value)| anchor.tags.get(key) == Some(value))
                && removed.iter().all(|key| !anchor.tags.contains_key(*key))
        });
        if updated {
            return Ok(());
        }
        if kind == ResourceKind::Backup && written.elapsed() > OVERWRITTEN_AFTER {
            bucket::update_tags(aws, aws.region(), id, set, removed).await?;
            written = Instant::now();
        }
        poll.pause_or_timeout(
            &format!("{} `{id}`", tags::kind_name(kind)),
            "updated with its new tags",
        )
        .await?;
    }
}

/// Returns the current anchor if this ownership ID owns it, or `None` if it does not exist.
///
/// # Errors
///
/// [`Error::OwnershipMismatch`] if it has another owner.
pub(crate) async fn owned(
    aws: &Aws,
    kind: ResourceKind,
    id: &str,
    ownership_id: &OwnershipId,
) -> Result<Option<AnchorResource>> {
    let mut anchor = find(aws, kind, id, FRESH).await?;
    if anchor.is_none() {
        // A read may return old data, so only a second miss counts.
        tokio::time::sleep(SECOND_READ_DELAY).await;
        anchor = find(aws, kind, id, FRESH).await?;
    }
    let Some(anchor) = anchor else {
        return Ok(None);
    };
    if anchor.ownership_id.as_ref() == Some(ownership_id) {
        Ok(Some(anchor))
    } else {
        Err(anchor.ownership_mismatch())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copied_security_group_is_no_anchor() {
        let scope = Scope {
            environment: "production".to_owned(),
            region: "nyc1".to_owned(),
        };
        let common = tags::of_cluster(&scope, "prod", "production-nyc1-prod", &Tags::new());
        let all = tags::of_anchor(
            common,
            ResourceKind::Cluster,
            "prod",
            &OwnershipId::random(),
        );
        let is_anchor = |name: &str| {
            let group = SecurityGroup::builder()
                .group_id("sg-1")
                .group_name(name)
                .set_tags(Some(tags::ec2(&all)))
                .build();
            from_security_group(&group).is_some()
        };
        assert!(is_anchor(&naming::nodes_security_group(&scope, "prod")));
        assert!(!is_anchor("copy"));
    }
}
