//! EBS volumes that the CSI driver has created for a cluster.

use aws_sdk_ec2::types::{Filter, VolumeState};
use clouds::{Result, Volume};
use futures_util::future::try_join_all;

use crate::call::Api;
use crate::client::Aws;
use crate::failure::is_gone;
use crate::inventory::pages;
use crate::tags;

/// Tags with the namespace and the name of the claim (`pkg/driver/constants.go` of
/// kubernetes-sigs/aws-ebs-csi-driver).
const CLAIM_TAGS: [&str; 2] = [
    "kubernetes.io/created-for/pvc/namespace",
    "kubernetes.io/created-for/pvc/name",
];
/// Maximum page size of `DescribeVolumes`.
const PAGE: i32 = 500;

/// Lists the volumes, sorted by claim. Leaves out the root disks of nodes, which get the cluster's
/// tag if it is one of the user's.
pub(crate) async fn list(aws: &Aws, cluster_id: &str) -> Result<Vec<Volume>> {
    let client = &aws.clients().ec2;
    let filter = Filter::builder()
        .name(format!("tag:{}{cluster_id}", tags::KUBERNETES_CLUSTER))
        .values(tags::OWNED)
        .build();
    let object = format!("the volumes of cluster `{cluster_id}`");
    let all = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeVolumes",
        &object,
        |token| {
            client
                .describe_volumes()
                .filters(filter.clone())
                .max_results(PAGE)
                .set_next_token(token)
                .send()
        },
        |page| (page.volumes.unwrap_or_default(), page.next_token),
    );
    let mut volumes: Vec<Volume> = all.await?.iter().filter_map(from_ec2).collect();
    volumes.sort();
    Ok(volumes)
}

fn from_ec2(volume: &aws_sdk_ec2::types::Volume) -> Option<Volume> {
    let tags = tags::from_ec2(volume.tags());
    if tags.contains_key(tags::ROLE)
        || matches!(
            volume.state(),
            Some(VolumeState::Deleting | VolumeState::Deleted)
        )
    {
        return None;
    }
    let [namespace, name] = CLAIM_TAGS.map(|key| tags.get(key));
    Some(Volume {
        claim: namespace
            .zip(name)
            .map(|(namespace, name)| format!("{namespace}/{name}")),
        id: volume.volume_id()?.to_owned(),
        size_gib: volume
            .size()
            .and_then(|size| size.try_into().ok())
            .unwrap_or_default(),
    })
}

/// Deletes the selected volumes. Returns `false` while one of them is still attached.
pub(crate) async fn delete(
    aws: &Aws,
    cluster_id: &str,
    is_selected: impl Fn(&String) -> bool,
) -> Result<bool> {
    let mut volumes = list(aws, cluster_id).await?;
    volumes.retain(|volume| is_selected(&volume.id));
    let client = &aws.clients().ec2;
    let deleted = try_join_all(volumes.into_iter().map(|Volume { id, .. }| async move {
        let call = aws.call(Api::Ec2, "ec2:DeleteVolume", format!("volume `{id}`"));
        is_gone(
            call.send(|| client.delete_volume().volume_id(&id).send())
                .await,
        )
    }));
    Ok(deleted.await?.into_iter().all(|is_gone| is_gone))
}
