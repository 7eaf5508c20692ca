//! The secrets of clusters whose Terraform state does not have them.

use clouds_macros::async_trait;
use zeroize::Zeroizing;

use crate::{AnchorResource, Result};

/// Keeps one file for each cluster, where neither its pods nor those who only plan can read it.
#[async_trait]
pub trait ClusterSecretsApi: Send + Sync {
    /// Returns the file of a cluster, or `None` if it has none.
    ///
    /// # Errors
    ///
    /// [`crate::Error::Denied`] if the caller may not read it.
    async fn read_cluster_secrets(
        &self,
        cluster: &AnchorResource,
    ) -> Result<Option<Zeroizing<Vec<u8>>>>;

    /// Creates or replaces the file.
    async fn write_cluster_secrets(&self, cluster: &AnchorResource, file: &str) -> Result<()>;

    /// Deletes the file for good, if it exists.
    async fn delete_cluster_secrets(&self, cluster: &AnchorResource) -> Result<()>;

    /// Returns who has a role for viewing the account, on clouds whose lists of machines include
    /// their user data. Returns `None` on the others.
    async fn viewers_of_user_data(&self) -> Result<Option<Vec<String>>>;
}
