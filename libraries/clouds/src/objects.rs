//! Objects in buckets of the user, such as snapshots of etcd.

use bytes::Bytes;
use clouds_macros::async_trait;

use crate::Result;

/// Finds buckets.
#[async_trait]
pub trait ObjectApi: Send + Sync {
    /// Returns a bucket, which can be in any region of the cloud. Every call fails unless the
    /// account `owner` owns it, which defaults to that of the credentials.
    ///
    /// # Errors
    ///
    /// [`crate::Error::NotFound`] if it does not exist.
    async fn bucket(&self, name: &str, owner: Option<&str>) -> Result<Box<dyn Bucket>>;
}

/// An existing bucket.
#[async_trait]
pub trait Bucket: Send + Sync {
    /// Returns the cloud's region of the bucket.
    fn region(&self) -> &str;

    /// Returns whether secrets need a key of the user to be safe here. If not, the bucket accepts
    /// none.
    fn needs_encryption_key(&self) -> bool;

    /// Returns the user's key with which the bucket encrypts objects by default. `None` if it uses
    /// one of the cloud.
    fn encryption_key(&self) -> Option<&str>;

    /// Creates or replaces an object.
    async fn put(&self, key: &str, content: &[u8], encryption_key: Option<&str>) -> Result<()>;

    /// Starts to upload an object. It exists when [`Upload::complete`] has returned.
    async fn upload(&self, key: &str, encryption_key: Option<&str>) -> Result<Box<dyn Upload>>;

    /// Deletes uploads that were never completed.
    async fn abort_uploads(&self, prefix: &str) -> Result<()>;

    /// Returns all objects whose keys start with the prefix, sorted by key.
    async fn list(&self, prefix: &str) -> Result<Vec<StoredObject>>;

    /// Deletes objects. Ignores those that do not exist.
    async fn delete(&self, keys: &[String]) -> Result<()>;

    /// Starts to download an object.
    ///
    /// # Errors
    ///
    /// [`crate::Error::NotFound`] if it does not exist.
    async fn download(&self, key: &str) -> Result<Box<dyn Download>>;
}

/// An object in a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredObject {
    /// Its key.
    pub key: String,
    /// Its size in bytes.
    pub size: u64,
}

/// An object that is being uploaded. Keeps only a part of it in memory.
#[async_trait]
pub trait Upload: Send {
    /// Adds content.
    async fn write(&mut self, content: &[u8]) -> Result<()>;

    /// Creates the object.
    async fn complete(self: Box<Self>) -> Result<()>;

    /// Deletes what was uploaded.
    async fn abort(self: Box<Self>) -> Result<()>;
}

/// An object that is being downloaded.
#[async_trait]
pub trait Download: Send {
    /// Returns the size of the object in bytes.
    fn size(&self) -> u64;

    /// Returns the next part of the content, or `None` at the end.
    async fn next(&mut self) -> Result<Option<Bytes>>;
}
