//! Images that are uploaded for a cluster: an EBS snapshot with the disk, and an AMI that refers to
//! it.
//!
//! The AMI has the same settings as the official one of its Talos version. Its name is unique in
//! the account and region, which prevents duplicates.

mod blocks;
mod find;
mod partitions;
mod upload;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use aws_sdk_ec2::types::{
    BlockDeviceMapping, EbsBlockDevice, Image as Ami, ImageState, ImdsSupportValues, ResourceType,
    VirtualizationType, VolumeType,
};
use clouds::{
    ClusterRef, DiskImageSource, DiskImageSpec, Error, Image, MachineStatus, Result, Scope,
};

use super::images;
use super::instances::of_cluster;
use crate::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use crate::client::Aws;
use crate::inventory::FRESH;
use crate::naming;
use crate::tags::{self, Tags};

/// Timeout until a registered AMI is available. It usually takes seconds.
const AVAILABLE_TIMEOUT: Duration = Duration::from_mins(10);
/// EC2's error code for a name that another AMI has.
const DUPLICATE: &str = "InvalidAMIName.Duplicate";

/// Returns the AMI with this content. Uploads and registers it if it does not exist.
pub(crate) async fn ensure(
    aws: &Aws,
    cluster: &ClusterRef,
    spec: &DiskImageSpec,
    source: &dyn DiskImageSource,
) -> Result<Image> {
    let mut tags = tags::of_cluster(&cluster.scope, &cluster.name, "", &spec.tags);
    tags.insert(tags::SCHEMATIC.to_owned(), spec.schematic.clone());
    tags.insert(tags::TALOS_VERSION.to_owned(), spec.talos_version.clone());
    tags.insert(tags::ARCHITECTURE.to_owned(), spec.architecture.clone());
    let name = naming::disk_image(&tags);
    tags.insert(tags::DISPLAY.to_owned(), name.clone());
    // Several machines can need the same image at once, and must share one upload. The lock is per
    // image, so that other clusters do not wait for it.
    let lock = {
        let mut locks = aws.caches().disk_image_locks.lock().await;
        Arc::clone(locks.entry(name.clone()).or_default())
    };
    let _uploading = lock.lock().await;
    let object = format!("image `{name}`");
    let existing = find::by_name(aws, &name, &object).await?;
    let id = if let Some(image) = existing.filter(|image| !is_unusable(image)) {
        image.image_id.unwrap_or_default()
    } else {
        let official = images::official(aws, &spec.talos_version, &spec.architecture).await?;
        let snapshot = upload::ensure_snapshot(aws, &name, &tags, source).await?;
        register(aws, &name, &tags, &official, &snapshot, &object).await?
    };
    let image = wait_available(aws, &id, &name, &object).await?;
    images::cache_root_device(aws, &image).await;
    Ok(Image {
        id,
        name,
        architecture: spec.architecture.clone(),
        needs_uefi: images::needs_uefi(&image),
    })
}

/// Returns whether nothing can boot from the image. Somebody may have disabled it.
fn is_unusable(image: &Ami) -> bool {
    matches!(
        image.state(),
        Some(ImageState::Failed | ImageState::Invalid | ImageState::Error | ImageState::Disabled)
    )
}

/// Registers an AMI with the settings of the official one, and returns its ID.
async fn register(
    aws: &Aws,
    name: &str,
    tags: &Tags,
    official: &Ami,
    snapshot: &str,
    object: &str,
) -> Result<String> {
    // Its name is in use until it is deregistered, and maybe a moment longer.
    let mut retried: &[&str] = &[];
    if let Some(unusable) = find::by_name(aws, name, object).await?.filter(is_unusable) {
        deregister(aws, unusable.image_id().unwrap_or_default()).await?;
        retried = &[DUPLICATE];
    }
    let root = official.root_device_name().unwrap_or_default();
    // The disk has no size, so it gets that of the snapshot. Nodes set their own size.
    let disk = EbsBlockDevice::builder()
        .snapshot_id(snapshot)
        .volume_type(VolumeType::from("gp3"))
        .delete_on_termination(true)
        .build();
    let client = &aws.clients().ec2;
    let registered = aws
        .call(Api::Ec2, "ec2:RegisterImage", object)
        .retry_not_found()
        .retry_codes(retried)
        .send(|| {
            client
                .register_image()
                .name(name)
                .description("Talos Linux with system extensions")
                .set_architecture(official.architecture().cloned())
                .set_boot_mode(official.boot_mode().cloned())
                .set_ena_support(official.ena_support())
                .set_sriov_net_support(official.sriov_net_support().map(str::to_owned))
                .imds_support(ImdsSupportValues::V20)
                .virtualization_type(VirtualizationType::Hvm.as_str())
                .root_device_name(root)
                .block_device_mappings(
                    BlockDeviceMapping::builder()
                        .device_name(root)
                        .ebs(disk.clone())
                        .build(),
                )
                .tag_specifications(tags::ec2_specification(ResourceType::Image, tags))
                .send()
        })
        .await;
    match registered {
        Ok(answer) => Ok(answer.image_id.unwrap_or_default()),
        // An earlier attempt has registered it, but its response was lost.
        Err(failure) if failure.is(&[DUPLICATE]) => {
            let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
            loop {
                if let Some(id) = find::by_name(aws, name, object)
                    .await?
                    .and_then(|image| image.image_id)
                {
                    return Ok(id);
                }
                poll.pause_or_timeout(object, "listed").await?;
            }
        }
        Err(failure) => Err(failure.into()),
    }
}

async fn wait_available(aws: &Aws, id: &str, name: &str, object: &str) -> Result<Ami> {
    let mut poll = Poll::new(AVAILABLE_TIMEOUT, Duration::from_secs(5));
    loop {
        if let Some(image) = find::by_name(aws, name, object)
            .await?
            .filter(|image| image.image_id() == Some(id))
        {
            if image.state() == Some(&ImageState::Available) {
                return Ok(image);
            }
            if is_unusable(&image) {
                let reason = image
                    .state_reason()
                    .and_then(|reason| reason.message())
                    .unwrap_or("EC2 gives no reason");
                return Err(Error::Failed {
                    operation: "ec2:RegisterImage",
                    object: object.to_owned(),
                    message: reason.to_owned(),
                });
            }
        }
        poll.pause_or_timeout(object, "available").await?;
    }
}

async fn deregister(aws: &Aws, id: &str) -> Result<()> {
    let client = &aws.clients().ec2;
    let deregistered = aws
        .call(Api::Ec2, "ec2:DeregisterImage", format!("image `{id}`"))
        .send(|| client.deregister_image().image_id(id).send())
        .await;
    match deregistered {
        Err(failure) if !failure.code.starts_with("InvalidAMIID") => Err(failure.into()),
        _ => Ok(()),
    }
}

/// Returns the IDs of all AMIs of a cluster.
pub(crate) async fn list(aws: &Aws, scope: &Scope, cluster: &str) -> Result<Vec<String>> {
    Ok(find::images(aws, scope, cluster)
        .await?
        .into_iter()
        .filter_map(|image| image.image_id)
        .collect())
}

/// Returns the IDs of everything that was uploaded for a cluster.
pub(super) async fn objects(aws: &Aws, scope: &Scope, cluster: &str) -> Result<Vec<String>> {
    let (images, snapshots) = tokio::try_join!(
        find::images(aws, scope, cluster),
        find::snapshots(aws, scope, cluster)
    )?;
    let images = images.into_iter().filter_map(|image| image.image_id);
    Ok(images
        .chain(
            snapshots
                .into_iter()
                .filter_map(|snapshot| snapshot.snapshot_id),
        )
        .collect())
}

/// Deletes the AMIs that no machine has booted from, and that no group launches.
pub(crate) async fn delete_unused(aws: &Aws, cluster: &ClusterRef) -> Result<()> {
    let instances = of_cluster(
        aws,
        &cluster.anchor_id,
        &cluster.scope,
        &cluster.name,
        FRESH,
    )
    .await?;
    let machines = instances
        .machines
        .into_iter()
        .filter(|machine| machine.status != MachineStatus::Terminated);
    let groups = super::groups::list(aws, &cluster.anchor_id, FRESH)
        .await?
        .groups;
    let used = machines
        .map(|machine| machine.image_id)
        .chain(groups.into_iter().map(|group| group.image_id));
    delete_except(aws, &cluster.scope, &cluster.name, &used.collect()).await
}

/// Deletes all AMIs of a cluster except for some, and the snapshots that no AMI refers to.
pub(super) async fn delete_except(
    aws: &Aws,
    scope: &Scope,
    cluster: &str,
    kept: &BTreeSet<String>,
) -> Result<()> {
    let (images, snapshots) = tokio::try_join!(
        find::images(aws, scope, cluster),
        find::snapshots(aws, scope, cluster)
    )?;
    let mut used: BTreeSet<&str> = BTreeSet::new();
    for image in &images {
        let id = image.image_id().unwrap_or_default();
        if kept.contains(id) {
            used.extend(
                image
                    .block_device_mappings()
                    .iter()
                    .filter_map(|mapping| mapping.ebs()?.snapshot_id()),
            );
        } else {
            tracing::info!(image = id, "deleting an image that no node uses");
            deregister(aws, id).await?;
        }
    }
    for id in snapshots
        .iter()
        .filter_map(|snapshot| snapshot.snapshot_id())
        .filter(|id| !used.contains(id))
    {
        upload::delete_snapshot(aws, id).await?;
    }
    Ok(())
}
