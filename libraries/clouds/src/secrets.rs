//! The cloud's secret store, from which the clusters read their secrets.

use std::time::SystemTime;

use clouds_macros::async_trait;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::Result;

/// A secret in a list, without its value.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct StoredSecret {
    /// Its full name.
    pub name: String,
    /// When it last changed, if the cloud reports it.
    pub changed: Option<SystemTime>,
}

/// Reads and writes secrets in this cloud region.
#[async_trait]
pub trait SecretApi: Send + Sync {
    /// Returns the secrets whose names start with the prefix, sorted by name.
    async fn list_secrets(&self, prefix: &str) -> Result<Vec<StoredSecret>>;

    /// Returns the current value of a secret, or `None` if the secret does not exist.
    async fn read_secret(&self, name: &str) -> Result<Option<Zeroizing<String>>>;

    /// Creates a secret. Returns `false`, and changes nothing, if it exists. A cloud that may not
    /// choose the locations itself stores the secret in `regions`.
    async fn create_secret(&self, name: &str, value: &str, regions: &[String]) -> Result<bool>;

    /// Returns the ID of the current version, or `None` if the secret does not exist.
    async fn secret_version(&self, name: &str) -> Result<Option<String>>;

    /// Replaces a version of a secret, and returns the ID of the new one. Returns `None`, and keeps
    /// the current version, if that is not `replaces`.
    async fn update_secret(
        &self,
        name: &str,
        value: &str,
        replaces: &str,
    ) -> Result<Option<String>>;

    /// Makes the cloud keep copies of a secret in these regions, in addition to those that have
    /// one. With `replaces`, a copy takes the place of another secret with its name. Waits for
    /// the copies, and fails if the cloud cannot write one.
    async fn replicate_secret(&self, name: &str, regions: &[String], replaces: bool) -> Result<()>;

    /// Makes this region's copy of a secret independent and writable, if its original is in one of
    /// `lost_regions`. Calls none of them.
    async fn promote_secret(&self, name: &str, lost_regions: &[String]) -> Result<()>;
}
