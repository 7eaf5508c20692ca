//! The provider's list of the Droplets that it has created.
//!
//! Whoever can tag or rename a Droplet could make it look like a node, and have an apply delete it.
//! So only the bucket of the region decides. Before a Droplet is created, the bucket gets the copy
//! of its user data, `user-data/CLUSTER_ID/NODE/DROPLET`. Afterwards, the bucket gets an empty
//! object with the same key and the suffix `.ID`.

use std::collections::BTreeMap;
use std::time::Duration;

use clouds::ResourceKind::Cluster;
use clouds::encryption::{EncryptionKey, is_encrypted};
use clouds::{Bucket, Result};
use zeroize::Zeroizing;

use crate::anchors;
use crate::api::types::Droplet;
use crate::api::{CACHED, FRESH};
use crate::client::DigitalOcean;
use crate::private_buckets::USER_DATA;

/// The request for one Droplet.
#[derive(Clone)]
pub(crate) struct Launch {
    pub(super) vpc: String,
    pub(super) cluster_id: String,
    pub(super) node: String,
    /// The random name that the Droplet is created with.
    pub(super) name: String,
    /// `None` until an apply has seen the Droplet.
    pub(super) id: Option<u64>,
}

impl Launch {
    fn parse(vpc: &str, key: &str) -> Option<Self> {
        let [_, cluster_id, node, last] = key.split('/').collect::<Vec<_>>()[..] else {
            return None;
        };
        let (name, id) = match last.split_once('.') {
            Some((name, id)) => (name, Some(id.parse().ok()?)),
            None => (last, None),
        };
        Some(Self {
            vpc: vpc.to_owned(),
            cluster_id: cluster_id.to_owned(),
            node: node.to_owned(),
            name: name.to_owned(),
            id,
        })
    }

    /// Returns the key of the user data.
    fn key(&self) -> String {
        format!("{USER_DATA}{}/{}/{}", self.cluster_id, self.node, self.name)
    }

    pub(super) fn has_created(&self, droplet: &Droplet) -> bool {
        self.id
            .map_or(droplet.name == self.name, |id| droplet.id == id)
            && droplet.vpc_uuid == self.vpc
    }

    pub(super) async fn announce(&self, cloud: &DigitalOcean, user_data: &[u8]) -> Result<()> {
        if let Some(key) = EncryptionKey::from_environment()? {
            let encrypted = key.encrypt(user_data)?;
            return self.write(cloud, &self.key(), &encrypted).await;
        }
        // A run without the key must not undo the encryption of a cluster that has one. It fails
        // here, because it cannot read the user data of the other nodes.
        if let Some(other) = of_cluster(cloud, &self.cluster_id, CACHED).await?.first() {
            other.user_data(cloud).await?;
        }
        self.write(cloud, &self.key(), user_data).await
    }

    pub(super) async fn user_data(
        &self,
        cloud: &DigitalOcean,
    ) -> Result<Option<Zeroizing<Vec<u8>>>> {
        let bucket = cloud.private_buckets.bucket(&self.vpc);
        let file = bucket.get(&self.key()).await?;
        file.map(|file| bucket.decrypt(&self.key(), &file))
            .transpose()
    }

    pub(super) async fn confirm(&self, cloud: &DigitalOcean, droplet: &Droplet) -> Result<()> {
        self.write(cloud, &format!("{}.{}", self.key(), droplet.id), &[])
            .await
    }

    async fn write(&self, cloud: &DigitalOcean, key: &str, content: &[u8]) -> Result<()> {
        let written = cloud
            .private_buckets
            .bucket(&self.vpc)
            .put(key, content, None)
            .await;
        cloud.private_buckets.user_data.invalidate();
        written
    }

    pub(super) async fn delete(&self, cloud: &DigitalOcean) -> Result<()> {
        let mut keys = vec![self.key()];
        keys.extend(self.id.map(|id| format!("{}.{id}", self.key())));
        let deleted = cloud.private_buckets.bucket(&self.vpc).delete(&keys).await;
        cloud.private_buckets.user_data.invalidate();
        deleted
    }
}

/// Lists the launches of all clusters in a VPC.
pub(super) async fn in_vpc(
    cloud: &DigitalOcean,
    vpc: &str,
    max_age: Duration,
) -> Result<Vec<Launch>> {
    let objects = cloud.private_buckets.list_user_data(vpc, max_age).await?;
    // The key with the ID sorts after that of the user data, and replaces it.
    let launches: BTreeMap<String, Launch> = objects
        .iter()
        .filter_map(|object| Launch::parse(vpc, &object.key))
        .map(|launch| (launch.key(), launch))
        .collect();
    Ok(launches.into_values().collect())
}

pub(super) async fn of_cluster(
    cloud: &DigitalOcean,
    id: &str,
    max_age: Duration,
) -> Result<Vec<Launch>> {
    // The VPC of a cluster never changes, so any list that has the cluster will do.
    let mut cluster = anchors::find(cloud, Cluster, id, Duration::MAX).await?;
    if cluster.is_none() {
        cluster = anchors::find(cloud, Cluster, id, CACHED).await?;
    }
    let Some(cluster) = cluster else {
        return Ok(Vec::new());
    };
    let mut launches = in_vpc(cloud, &cluster.vpc.id, max_age).await?;
    launches.retain(|launch| launch.cluster_id == id);
    Ok(launches)
}

pub(super) async fn of_droplet(cloud: &DigitalOcean, droplet: &Droplet) -> Result<Option<Launch>> {
    let launches = in_vpc(cloud, &droplet.vpc_uuid, CACHED).await?;
    Ok(launches
        .into_iter()
        .find(|launch| launch.has_created(droplet)))
}

/// Records the IDs of Droplets that a killed apply has created but not recorded.
pub(crate) async fn confirm_all(
    cloud: &DigitalOcean,
    cluster_id: &str,
    nodes: &[Droplet],
) -> Result<()> {
    for launch in of_cluster(cloud, cluster_id, CACHED).await? {
        // IDs grow, so the lowest one is the original. A later Droplet with the same name is not
        // mistaken for it.
        let first = nodes
            .iter()
            .filter(|node| launch.has_created(node))
            .min_by_key(|node| node.id);
        if let (None, Some(droplet)) = (launch.id, first) {
            launch.confirm(cloud, droplet).await?;
        }
    }
    Ok(())
}

/// Encrypts the copies of user data that applies without a key have written.
pub(crate) async fn encrypt_all(
    cloud: &DigitalOcean,
    cluster_id: &str,
    key: &EncryptionKey,
) -> Result<()> {
    for launch in of_cluster(cloud, cluster_id, FRESH).await? {
        let file = cloud
            .private_buckets
            .bucket(&launch.vpc)
            .get(&launch.key())
            .await?;
        if let Some(content) = file.filter(|file| !is_encrypted(file)) {
            let encrypted = key.encrypt(&content)?;
            launch.write(cloud, &launch.key(), &encrypted).await?;
        }
    }
    Ok(())
}
