//! What an environment needs besides its regions, on a cloud for which `flux inferadb` creates it
//! without Terraform (docs/architecture-decisions/environments.md).

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use clouds_macros::async_trait;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::{Result, Scope};

/// Manages buckets in this cloud region, and the account's keys and DNS zones. Names identify the
/// objects, so every call except [`HomeApi::create_bucket_key`] can be repeated.
#[async_trait]
pub trait HomeApi: Send + Sync {
    /// Lists the names of the account's buckets.
    async fn buckets(&self) -> Result<Vec<String>>;

    /// Returns the ways in which a bucket differs, or `None` if the account has no such bucket.
    async fn bucket_drift(&self, spec: &BucketSpec) -> Result<Option<Vec<String>>>;

    /// Creates or updates a private bucket.
    async fn apply_bucket(&self, spec: &BucketSpec) -> Result<()>;

    /// Deletes a bucket of the account with all its objects.
    async fn delete_bucket(&self, name: &str) -> Result<()>;

    /// Takes a lock in a bucket as Terraform does, releases it, and takes it again. Returns what
    /// has gone wrong, if anything.
    async fn lock_problem(&self, bucket: &str) -> Result<Option<String>>;

    /// Copies a Terraform state into the folder `history` of its bucket, if the state exists.
    async fn copy_state(&self, bucket: &str, key: &str) -> Result<()>;

    /// Stores a secret of an environment unless it exists, and returns the stored value. Returns
    /// `None` if something else has its name.
    async fn keep_secret(
        &self,
        environment: &str,
        name: &str,
        value: &str,
    ) -> Result<Option<Zeroizing<String>>>;

    /// Lists the account's keys for buckets.
    async fn bucket_keys(&self) -> Result<Vec<BucketKey>>;

    /// Creates a key, and returns its ID and its secret. Names can repeat.
    async fn create_bucket_key(
        &self,
        name: &str,
        grants: &Grants,
    ) -> Result<(String, Zeroizing<String>)>;

    /// Revokes a key.
    async fn delete_bucket_key(&self, id: &str) -> Result<()>;

    /// Creates a public DNS zone, unless the account has it.
    async fn create_zone(&self, zone: &str) -> Result<()>;

    /// Returns the values of the A and CNAME records with a name. A missing zone has none.
    async fn record_values(&self, zone: &str, name: &str) -> Result<Vec<String>>;

    /// Returns the address of a region's ingress load balancer, if it has one. It needs no bucket,
    /// because a failover calls it.
    async fn ingress_address(&self, scope: &Scope) -> Result<Option<String>>;

    /// Makes an address the only A record with a name, or deletes all. The name is relative to the
    /// zone, such as `api` or `*.shop`, or `@` for its apex. Records of other types stay.
    async fn set_record(&self, zone: &str, name: &str, address: Option<Ipv4Addr>) -> Result<()>;
}

/// Desired state of a bucket. It has no versioning.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct BucketSpec {
    /// Its name.
    pub name: String,
    /// Days until objects expire.
    pub retention_days: Option<u32>,
    /// Days until incomplete multipart uploads are aborted.
    pub abort_incomplete_days: u32,
}

/// The cloud's name of a key's permission, such as `read` or `readwrite`, by bucket.
pub type Grants = BTreeMap<String, String>;

/// A key for buckets, without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct BucketKey {
    /// The ID that requests carry.
    pub id: String,
    /// Its name.
    pub name: String,
    /// What it may do.
    pub grants: Grants,
}
