//! The cloud's secret store, from which the clusters read their secrets.

use std::time::SystemTime;

use async_trait::async_trait;
use zeroize::Zeroizing;

use crate::{Error, Result};

/// A secret in a list, without its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredSecret {
    /// Its full name.
    pub name: String,
    /// When it last changed, if the cloud reports it.
    pub changed: Option<SystemTime>,
}

/// Reads and writes secrets in this cloud region. By default, a cloud has no secret store.
#[async_trait]
pub trait SecretApi: Send + Sync {
    /// Returns the secrets whose names start with the prefix, sorted by name.
    async fn secrets(&self, _prefix: &str) -> Result<Vec<StoredSecret>> {
        Err(unsupported())
    }

    /// Returns the current value of a secret, or `None` if the secret does not exist.
    async fn read_secret(&self, _name: &str) -> Result<Option<Zeroizing<String>>> {
        Err(unsupported())
    }

    /// Creates a secret. Returns `false`, and changes nothing, if it exists.
    async fn create_secret(&self, _name: &str, _value: &str) -> Result<bool> {
        Err(unsupported())
    }

    /// Adds a version to an existing secret, and makes it the current one.
    async fn update_secret(&self, _name: &str, _value: &str) -> Result<()> {
        Err(unsupported())
    }

    /// Makes the cloud keep copies of a secret in these regions, in addition to those that have
    /// one.
    async fn replicate_secret(&self, _name: &str, _regions: &[String]) -> Result<()> {
        Err(unsupported())
    }
}

fn unsupported() -> Error {
    Error::Unsupported {
        feature: "storing secrets".to_owned(),
        message: "this cloud has no secret store".to_owned(),
    }
}
