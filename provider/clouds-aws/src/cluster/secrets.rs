//! The file with the secrets of a cluster.

use clouds::{AnchorResource, ClusterSecretsApi, Result};
use clouds_macros::async_trait;
use zeroize::Zeroizing;

use super::user_data;
use crate::client::Aws;
use crate::cluster_secrets::{delete, name, read, write};
use crate::tags;

fn name_of(cluster: &AnchorResource) -> String {
    name(&cluster.scope, &cluster.name, &cluster.id)
}

#[async_trait]
impl ClusterSecretsApi for Aws {
    async fn read_cluster_secrets(
        &self,
        cluster: &AnchorResource,
    ) -> Result<Option<Zeroizing<Vec<u8>>>> {
        let file = read(self, &name_of(cluster)).await?;
        Ok(file.map(|file| Zeroizing::new(file.as_bytes().to_vec())))
    }

    async fn write_cluster_secrets(&self, cluster: &AnchorResource, file: &str) -> Result<()> {
        let (name, user_tags) = (&name_of(cluster), tags::user_tags(&cluster.tags));
        let tags = tags::of_cluster(&cluster.scope, &cluster.name, name, &user_tags);
        write(self, name, tags, file).await
    }

    async fn delete_cluster_secrets(&self, cluster: &AnchorResource) -> Result<()> {
        user_data::delete_copies(self, cluster, |_| false).await?;
        delete(self, &name_of(cluster)).await
    }

    /// IAM cannot list who has a permission.
    async fn viewers_of_user_data(&self) -> Result<Option<Vec<String>>> {
        Ok(None)
    }
}
