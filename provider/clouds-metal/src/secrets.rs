//! The secrets of clusters. Unless the state has them too, the inventory has the only copy besides
//! the nodes.

use clouds::encryption::{self, EncryptionKey};
use clouds::{
    AnchorResource, ClusterSecretsApi, OwnershipId, Result, UserDataApi, UserDataTooLarge,
};
use clouds_macros::async_trait;
use zeroize::Zeroizing;

use crate::Metal;
use crate::anchors::cluster_id;

fn key(cluster_id: &str) -> String {
    format!("secrets/{cluster_id}.yaml")
}

/// The ownership ID keeps a later cluster with the same name from overwriting the file.
fn kept_key(cluster_id: &str, owner: &OwnershipId) -> String {
    format!("kept-secrets/{cluster_id}/{}.yaml", owner.0)
}

/// Returns where the secrets of a cluster are, and where a destroy has put them.
fn keys(cluster: &AnchorResource) -> Vec<String> {
    let id = cluster_id(&cluster.scope, &cluster.name);
    let kept = cluster.ownership_id.iter();
    std::iter::once(key(&id))
        .chain(kept.map(|owner| kept_key(&id, owner)))
        .collect()
}

impl Metal {
    /// Returns the encrypted form of a cluster's file, if the file is plain text and the user has a
    /// key by now.
    pub(crate) async fn newly_encrypted(&self, cluster_id: &str) -> Result<Option<Vec<u8>>> {
        let file = self.store.get(&key(cluster_id)).await?;
        let Some(plain) = file.filter(|file| !encryption::is_encrypted(file)) else {
            return Ok(None);
        };
        let encryption_key = EncryptionKey::from_environment()?;
        encryption_key.map(|key| key.encrypt(&plain)).transpose()
    }

    pub(crate) async fn encrypt_secrets(&self, cluster_id: &str) -> Result<()> {
        match self.newly_encrypted(cluster_id).await? {
            Some(file) => self.store.bucket.put(&key(cluster_id), &file, None).await,
            None => Ok(()),
        }
    }

    /// Sets aside the secrets that a destroy has not deleted, because their machines keep running.
    pub(crate) async fn keep_secrets(&self, cluster_id: &str, owner: &OwnershipId) -> Result<()> {
        let Some(file) = self.store.get(&key(cluster_id)).await? else {
            return Ok(());
        };
        let bucket = &self.store.bucket;
        bucket
            .put(&kept_key(cluster_id, owner), &file, None)
            .await?;
        bucket.delete(&[key(cluster_id)]).await
    }
}

#[async_trait]
impl ClusterSecretsApi for Metal {
    async fn read_cluster_secrets(
        &self,
        cluster: &AnchorResource,
    ) -> Result<Option<Zeroizing<Vec<u8>>>> {
        for key in keys(cluster) {
            if let Some(file) = self.store.get(&key).await? {
                let object = format!("`{}/{key}`", self.store.location);
                return encryption::decrypt(&file, &object).map(Some);
            }
        }
        Ok(None)
    }

    async fn write_cluster_secrets(&self, cluster: &AnchorResource, file: &str) -> Result<()> {
        let encrypted = EncryptionKey::required()?.encrypt(file.as_bytes())?;
        let bucket = &self.store.bucket;
        bucket.put(&key(&cluster.id), &encrypted, None).await
    }

    async fn delete_cluster_secrets(&self, cluster: &AnchorResource) -> Result<()> {
        self.store.bucket.delete(&[key(&cluster.id)]).await
    }

    async fn viewers_of_user_data(&self) -> Result<Option<Vec<String>>> {
        Ok(None)
    }
}

/// Listed machines have no user data. They get their first config through Talos' API.
#[async_trait]
impl UserDataApi for Metal {
    fn check_user_data(&self, _: &[u8]) -> std::result::Result<(), UserDataTooLarge> {
        Ok(())
    }

    async fn user_data(&self, _: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
        Ok(None)
    }

    async fn hide_user_data(&self, _: &str) -> Result<()> {
        Ok(())
    }
}
