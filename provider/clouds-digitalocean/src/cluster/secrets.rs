//! The secrets of a cluster. DigitalOcean has no secret store, so they are an encrypted object in
//! the bucket of the region.

use clouds::ResourceKind::Cluster;
use clouds::encryption::{EncryptionKey, is_encrypted};
use clouds::{AnchorResource, Bucket, ClusterSecretsApi, Result};
use clouds_macros::async_trait;
use s3_client::S3Bucket;
use zeroize::Zeroizing;

use crate::anchors;
use crate::client::DigitalOcean;
use crate::machines::launches;

/// Returns the bucket and the key of the object.
fn locate(cloud: &DigitalOcean, cluster: &AnchorResource) -> Result<(S3Bucket, String)> {
    let vpc = cluster.network_id.as_deref();
    let vpc = vpc.ok_or_else(|| anchors::deleted(clouds::tags::kind_name(Cluster), &cluster.id))?;
    Ok((
        cloud.private_buckets.bucket(vpc),
        format!("secrets/{}.yaml", cluster.id),
    ))
}

#[async_trait]
impl ClusterSecretsApi for DigitalOcean {
    async fn read_cluster_secrets(
        &self,
        cluster: &AnchorResource,
    ) -> Result<Option<Zeroizing<Vec<u8>>>> {
        let (bucket, key) = locate(self, cluster)?;
        // Whoever can plan can write to the bucket, but cannot encrypt.
        let file = bucket.get(&key).await?.filter(|file| is_encrypted(file));
        file.map(|file| bucket.decrypt(&key, &file)).transpose()
    }

    async fn write_cluster_secrets(&self, cluster: &AnchorResource, file: &str) -> Result<()> {
        let (bucket, key) = locate(self, cluster)?;
        let encryption = EncryptionKey::required()?;
        // The user data has the same secrets. It goes first, because only a missing file makes the
        // next apply repeat this.
        launches::encrypt_all(self, &cluster.id, &encryption).await?;
        let encrypted = encryption.encrypt(file.as_bytes())?;
        bucket.put(&key, &encrypted, None).await
    }

    async fn delete_cluster_secrets(&self, cluster: &AnchorResource) -> Result<()> {
        let (bucket, key) = locate(self, cluster)?;
        bucket.delete(&[key]).await
    }

    /// No one can view user data, because the API never returns it.
    async fn viewers_of_user_data(&self) -> Result<Option<Vec<String>>> {
        Ok(None)
    }
}
