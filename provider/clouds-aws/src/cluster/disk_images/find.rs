//! Finds what was uploaded for a cluster.
//!
//! A copy can have the same tags. So an AMI is recognized by its name, and a snapshot by its
//! description.

use aws_sdk_ec2::types::{Filter, Image as Ami, Snapshot};
use clouds::{Error, Result, Scope};

use crate::call::Api;
use crate::client::Aws;
use crate::inventory::pages;
use crate::naming;
use crate::tags::{self, Tags};

/// The account of the credentials, as owner of images and snapshots.
const SELF: &str = "self";
/// Maximum page size.
const PAGE: i32 = 1000;

/// Returns whether an object with these tags was uploaded for this cluster.
fn is_original(tags: &Tags, scope: &Scope, cluster: &str, name: Option<&str>) -> bool {
    tags::belongs(tags, scope, cluster) && name == Some(naming::disk_image(tags).as_str())
}

fn filters(cluster: &str) -> Vec<Filter> {
    vec![
        Filter::builder()
            .name(format!("tag:{}", tags::CLUSTER))
            .values(cluster)
            .build(),
        Filter::builder()
            .name("tag-key")
            .values(tags::SCHEMATIC)
            .build(),
    ]
}

/// Lists the AMIs of a cluster.
pub(super) async fn images(aws: &Aws, scope: &Scope, cluster: &str) -> Result<Vec<Ami>> {
    let client = &aws.clients().ec2;
    let mut images = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeImages",
        &format!("the images of cluster `{cluster}`"),
        |token| {
            let request = client
                .describe_images()
                .owners(SELF)
                .include_deprecated(true)
                .include_disabled(true);
            request
                .set_filters(Some(filters(cluster)))
                .max_results(PAGE)
                .set_next_token(token)
                .send()
        },
        |mut page| {
            (
                page.images.take().unwrap_or_default(),
                page.next_token.take(),
            )
        },
    )
    .await?;
    images.retain(|image| is_original(&tags::from_ec2(image.tags()), scope, cluster, image.name()));
    Ok(images)
}

/// Lists the snapshots of a cluster.
pub(super) async fn snapshots(aws: &Aws, scope: &Scope, cluster: &str) -> Result<Vec<Snapshot>> {
    let object = format!("the snapshots of cluster `{cluster}`");
    let mut snapshots = match list_snapshots(aws, filters(cluster), &object).await {
        // Only clusters with extensions need the permission to list snapshots. If it is missing,
        // nothing can have been uploaded.
        Err(Error::Denied { message, .. }) => {
            tracing::info!(message, "skipping snapshots, which cannot be listed");
            Vec::new()
        }
        other => other?,
    };
    snapshots.retain(|snapshot| {
        is_original(
            &tags::from_ec2(snapshot.tags()),
            scope,
            cluster,
            snapshot.description(),
        )
    });
    Ok(snapshots)
}

async fn list_snapshots(aws: &Aws, filters: Vec<Filter>, object: &str) -> Result<Vec<Snapshot>> {
    let client = &aws.clients().ec2;
    let snapshots = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeSnapshots",
        object,
        |token| {
            let request = client
                .describe_snapshots()
                .owner_ids(SELF)
                .set_filters(Some(filters.clone()));
            request.max_results(PAGE).set_next_token(token).send()
        },
        |mut page| {
            (
                page.snapshots.take().unwrap_or_default(),
                page.next_token.take(),
            )
        },
    )
    .await?;
    Ok(snapshots)
}

/// Returns the AMI with this name. Fails if it does not have the provider's tags, because nodes
/// would boot from it.
pub(super) async fn by_name(aws: &Aws, name: &str, object: &str) -> Result<Option<Ami>> {
    let client = &aws.clients().ec2;
    let filter = Filter::builder().name("name").values(name).build();
    let answer = aws
        .call(Api::Ec2, "ec2:DescribeImages", object)
        .send(|| {
            let request = client
                .describe_images()
                .owners(SELF)
                .include_deprecated(true)
                .include_disabled(true);
            request.filters(filter.clone()).send()
        })
        .await?;
    match answer.images.unwrap_or_default().into_iter().next() {
        Some(image) if naming::disk_image(&tags::from_ec2(image.tags())) != name => {
            Err(Error::NotOwned {
                object: format!("{object} (`{}`)", image.image_id().unwrap_or_default()),
                message: "it does not have the tags of the cluster. Find out who created it, and \
                 deregister it"
                    .to_owned(),
            })
        }
        image => Ok(image),
    }
}

/// Returns the snapshots with this description and the provider's tags. Whoever can create a
/// snapshot can choose its description.
pub(super) async fn snapshots_of(aws: &Aws, name: &str, object: &str) -> Result<Vec<Snapshot>> {
    let mut snapshots = list_snapshots(
        aws,
        vec![Filter::builder().name("description").values(name).build()],
        object,
    )
    .await?;
    snapshots.retain(|snapshot| naming::disk_image(&tags::from_ec2(snapshot.tags())) == name);
    Ok(snapshots)
}
