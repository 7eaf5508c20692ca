//! The disks that the CSI driver has created for a cluster.

use clouds::gcp::naming;
use clouds::{IntegrationApi, Machine, ResourceKind, Result, Scope, Volume};
use clouds_macros::async_trait;
use futures_util::future::try_join_all;
use google_cloud_compute_v1::model::Disk;
use serde_json::Value;

use crate::anchors;
use crate::client::Gcp;
use crate::compute::{FRESH, Kind, Location, last_segment, unsigned};

async fn disks(cloud: &Gcp, cluster_id: &str) -> Result<Vec<Disk>> {
    let (mut disks, regional) = tokio::try_join!(
        cloud.compute.list_zonal::<Disk>(FRESH),
        cloud.compute.list::<Disk>(&Location::Region, FRESH)
    )?;
    disks.extend(regional);
    disks.retain(|disk| {
        disk.labels
            .get(naming::CLUSTER_LABEL)
            .is_some_and(|id| id == cluster_id)
    });
    Ok(disks)
}

pub(super) async fn delete(cloud: &Gcp, cluster_id: &str) -> Result<()> {
    delete_disks(cloud, disks(cloud, cluster_id).await?).await
}

async fn delete_disks(cloud: &Gcp, disks: Vec<Disk>) -> Result<()> {
    let delete = |disk: Disk| async move {
        let at = match disk.zone {
            Some(_) => Location::Zone(last_segment(disk.zone.as_ref()).to_owned()),
            None => Location::Region,
        };
        cloud.compute.delete::<Disk>(&at, disk.name()).await
    };
    try_join_all(disks.into_iter().map(delete)).await.map(drop)
}

/// Returns the claim of a disk, which the driver writes into the description.
fn claim(disk: &Disk) -> Option<String> {
    let description: Value = serde_json::from_str(disk.description.as_ref()?).ok()?;
    let field = |name: &str| description[format!("kubernetes.io/created-for/pvc/{name}")].as_str();
    Some(format!("{}/{}", field("namespace")?, field("name")?))
}

#[async_trait]
impl IntegrationApi for Gcp {
    fn provider_id(&self, machine: &Machine) -> String {
        format!("gce://{}/{}/{}", self.project(), machine.zone, machine.id)
    }

    async fn check_cluster_id(&self, scope: &Scope, name: &str) -> Result<()> {
        anchors::check_id(
            self,
            ResourceKind::Cluster,
            &naming::cluster_id(scope, name),
            scope,
            name,
        )
        .await
    }

    async fn volumes(&self, cluster_id: &str) -> Result<Vec<Volume>> {
        let volume = |disk: &Disk| Volume {
            claim: claim(disk),
            id: disk.name().to_owned(),
            size_gib: unsigned(disk.size_gb),
        };
        let mut volumes: Vec<Volume> = disks(self, cluster_id).await?.iter().map(volume).collect();
        volumes.sort();
        Ok(volumes)
    }

    async fn delete_volumes(&self, cluster_id: &str, ids: &[String]) -> Result<()> {
        let mut disks = disks(self, cluster_id).await?;
        disks.retain(|disk| disk.users.is_empty() && ids.iter().any(|id| id == disk.name()));
        delete_disks(self, disks).await
    }
}
