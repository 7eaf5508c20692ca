//! Details that an import reads besides the state of a cluster.

use std::time::Duration;

use aws_sdk_ec2::types::{Filter, Instance, Volume};
use clouds::{ClusterImport, ClusterState, Machine, RegionState, Result, RootDisk};

use super::{firewall, machines};
use crate::call::Api;
use crate::client::Aws;
use crate::inventory::pages;
use crate::{integration, tags};

/// Maximum page size of `DescribeVolumes`.
const PAGE: i32 = 500;

/// Returns the root disks of the machines, and whether the workers serve the region's ingress load
/// balancer.
pub(crate) async fn read(
    aws: &Aws,
    cluster: &ClusterState,
    region: &RegionState,
    max_age: Duration,
) -> Result<ClusterImport> {
    let anchor = cluster.anchor_id.as_str();
    let (existing, instances, serves_ingress) = tokio::try_join!(
        machines::list(aws, anchor, max_age),
        aws.instances(max_age),
        firewall::serves_ingress(aws, anchor, region, max_age)
    )?;
    let name = existing
        .first()
        .and_then(|machine| machine.tags.get(tags::CLUSTER))
        .cloned()
        .unwrap_or_default();
    let volumes = volumes(aws, &name).await?;
    let disk_of = |machine: Machine| {
        let instance = instances
            .iter()
            .find(|instance| instance.instance_id() == Some(&machine.id))?;
        let id = root_volume_id(instance)?;
        Some((
            machine.id,
            root_disk(
                volumes
                    .iter()
                    .find(|volume| volume.volume_id() == Some(id))?,
            )?,
        ))
    };
    let permissions_boundary =
        integration::permissions_boundary(aws, cluster.integration.as_ref()).await?;
    Ok(ClusterImport {
        root_disks: existing.into_iter().filter_map(disk_of).collect(),
        serves_ingress,
        permissions_boundary,
    })
}

/// Lists the volumes of machines in clusters with this name.
async fn volumes(aws: &Aws, cluster: &str) -> Result<Vec<Volume>> {
    let client = &aws.clients().ec2;
    let filter = Filter::builder()
        .name(format!("tag:{}", tags::CLUSTER))
        .values(cluster)
        .build();
    let volumes = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeVolumes",
        &format!("the disks of cluster `{cluster}`"),
        |token| {
            client
                .describe_volumes()
                .filters(filter.clone())
                .max_results(PAGE)
                .set_next_token(token)
                .send()
        },
        |mut page| {
            (
                page.volumes.take().unwrap_or_default(),
                page.next_token.take(),
            )
        },
    )
    .await?;
    Ok(volumes)
}

/// Returns the ID of the volume with the root disk.
pub(super) fn root_volume_id(instance: &Instance) -> Option<&str> {
    let root_device = instance.root_device_name();
    instance
        .block_device_mappings()
        .iter()
        .find(|mapping| mapping.device_name() == root_device)?
        .ebs()?
        .volume_id()
}

pub(super) fn root_disk(volume: &Volume) -> Option<RootDisk> {
    Some(RootDisk {
        size_gib: volume.size().and_then(|gib| u32::try_from(gib).ok())?,
        volume_type: volume.volume_type()?.as_str().to_owned(),
        encryption_key: tags::from_ec2(volume.tags()).remove(tags::DISK_KEY),
    })
}
