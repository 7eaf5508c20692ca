//! The secrets of clusters. The inventory has the only copy besides the state and the nodes.

use clouds::encryption::{self, EncryptionKey};
use clouds::{AnchorResource, ClusterSecretsApi, Result, UserDataApi, UserDataTooLarge};
use clouds_macros::async_trait;
use zeroize::Zeroizing;

use crate::Metal;

fn key(cluster: &AnchorResource) -> String {
    format!("secrets/{}.yaml", cluster.id)
}

#[async_trait]
impl ClusterSecretsApi for Metal {
    async fn read_cluster_secrets(
        &self,
        cluster: &AnchorResource,
    ) -> Result<Option<Zeroizing<Vec<u8>>>> {
        let key = key(cluster);
        let object = format!("`{}/{key}`", self.store.location);
        let file = self.store.get(&key).await?;
        file.map(|file| encryption::decrypt(&file, &object))
            .transpose()
    }

    async fn write_cluster_secrets(&self, cluster: &AnchorResource, file: &str) -> Result<()> {
        // Only its owner can read a file in a directory.
        let encryption_key = if self.store.is_directory() {
            EncryptionKey::from_environment()?
        } else {
            Some(EncryptionKey::required()?)
        };
        let encrypted = encryption_key
            .map(|it| it.encrypt(file.as_bytes()))
            .transpose()?;
        let content = encrypted.as_deref().unwrap_or(file.as_bytes());
        self.store.bucket.put(&key(cluster), content, None).await
    }

    async fn delete_cluster_secrets(&self, cluster: &AnchorResource) -> Result<()> {
        self.store.bucket.delete(&[key(cluster)]).await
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
