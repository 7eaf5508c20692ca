//! What `flux inferadb` needs from a project on Google Cloud, and Terraform cannot provide without
//! keeping a secret in its state (docs/architecture-decisions/environments.md).

use clouds_macros::async_trait;
use zeroize::Zeroizing;

use crate::Result;

/// The number of the project, and the HMAC keys with which its service accounts use the S3
/// interface. `account` is the part of an account's email address before the `@`.
#[async_trait]
pub trait ProjectApi: Send + Sync {
    /// Returns the number of the project.
    async fn number(&self) -> Result<String>;

    /// Returns the IDs of the active keys of a service account.
    async fn hmac_keys(&self, account: &str) -> Result<Vec<String>>;

    /// Creates a key, and returns its ID and its secret.
    async fn create_hmac_key(&self, account: &str) -> Result<(String, Zeroizing<String>)>;

    /// Revokes a key, if it exists.
    async fn delete_hmac_key(&self, id: &str) -> Result<()>;
}
