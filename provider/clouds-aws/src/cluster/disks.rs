//! Changes of root disks, which are EBS volumes. EBS calls them "Elastic Volumes".

use std::time::Duration;

use aws_sdk_ec2::types::{Filter, Volume, VolumeModificationState, VolumeType};
use clouds::{Error, Result, RootDisk};

use super::import::{root_disk, root_volume_id};
use crate::call::{Api, Poll};
use crate::client::Aws;
use crate::inventory::FRESH;

/// Timeout until the machine can use the new size, which takes seconds. The rest of the
/// modification can take a day.
const RESIZE_TIMEOUT: Duration = Duration::from_mins(10);

/// Grows the root disk of a machine to the given size, if it is smaller, and changes its type.
/// Returns whether it has grown.
pub(crate) async fn change(aws: &Aws, machine_id: &str, disk: &RootDisk) -> Result<bool> {
    let object = format!("the root disk of machine `{machine_id}`");
    let missing = || Error::NotFound {
        object: object.clone(),
        message: "it was detached or deleted".to_owned(),
    };
    let instances = aws.instances(FRESH).await?;
    let instance = instances
        .iter()
        .find(|instance| instance.instance_id() == Some(machine_id))
        .ok_or_else(missing)?;
    let id = root_volume_id(instance).ok_or_else(missing)?;
    let current = volume(aws, id, &object)
        .await?
        .as_ref()
        .and_then(root_disk)
        .ok_or_else(missing)?;
    let size_gib = disk.size_gib.max(current.size_gib);
    let changed = RootDisk {
        size_gib,
        volume_type: disk.volume_type.clone(),
        ..current.clone()
    };
    if current == changed {
        wait_usable(aws, id, &object).await?;
        return Ok(false);
    }
    let client = &aws.clients().ec2;
    let modified = aws
        .call(Api::Ec2, "ec2:ModifyVolume", &object)
        .send(|| {
            client
                .modify_volume()
                .volume_id(id)
                .size(i32::try_from(size_gib).unwrap_or(i32::MAX))
                .volume_type(VolumeType::from(disk.volume_type.as_str()))
                .send()
        })
        .await;
    if let Err(failure) = modified {
        // The call may have succeeded although its response was lost.
        let current = volume(aws, id, &object).await?.as_ref().and_then(root_disk);
        if !failure.is(&["IncorrectModificationState"]) || current != Some(changed) {
            return Err(failure.into());
        }
    }
    wait_usable(aws, id, &object).await?;
    Ok(size_gib > current.size_gib)
}

async fn volume(aws: &Aws, id: &str, object: &str) -> Result<Option<Volume>> {
    let client = &aws.clients().ec2;
    let answer = aws
        .call(Api::Ec2, "ec2:DescribeVolumes", object)
        .send(|| client.describe_volumes().volume_ids(id).send())
        .await?;
    Ok(answer.volumes().first().cloned())
}

/// Waits until the machine can use the new size of a volume.
async fn wait_usable(aws: &Aws, id: &str, object: &str) -> Result<()> {
    let client = &aws.clients().ec2;
    let mut poll = Poll::new(RESIZE_TIMEOUT, Duration::from_secs(3));
    loop {
        // With a filter instead of an ID, EC2 returns an empty list for volumes that never changed.
        let filter = Filter::builder().name("volume-id").values(id).build();
        let answer = aws
            .call(Api::Ec2, "ec2:DescribeVolumesModifications", object)
            .send(|| {
                client
                    .describe_volumes_modifications()
                    .filters(filter.clone())
                    .send()
            })
            .await?;
        let newest = answer
            .volumes_modifications()
            .iter()
            .max_by_key(|modification| modification.start_time().copied());
        match newest.and_then(|modification| modification.modification_state()) {
            Some(VolumeModificationState::Modifying) => {}
            Some(VolumeModificationState::Failed) => {
                let message = newest
                    .and_then(|modification| modification.status_message())
                    .unwrap_or("EBS gives no reason");
                return Err(Error::Failed {
                    operation: "ec2:ModifyVolume",
                    object: object.to_owned(),
                    message: format!("the modification failed: {message}"),
                });
            }
            _ => return Ok(()),
        }
        poll.pause_or_timeout(object, "resized").await?;
    }
}
