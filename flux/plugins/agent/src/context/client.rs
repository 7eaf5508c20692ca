//! What the agent needs of FoundationDB's client library.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;

/// A key and its value.
pub type Pair = (Vec<u8>, Vec<u8>);

/// What a transaction may do. Both can use the system's keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// It also works in a locked database.
    Admin,
    /// It fails in a locked database, as those of clients do.
    Client,
}

/// A failure before the commit, which a new transaction may not have.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Transient(pub String);

/// Much longer than the gate needs to close, because a new process knows nothing at first.
pub(crate) const MAX_HANG: Duration = Duration::from_mins(2);

#[derive(Debug, thiserror::Error)]
#[error("the client library does not answer")]
pub(crate) struct Hangs;

/// Opens databases.
#[async_trait(?Send)]
pub trait Client {
    /// Begins a transaction in the database that the file names now. It fails after `limit`.
    async fn begin(
        &self,
        cluster_file: &str,
        access: Access,
        limit: Duration,
    ) -> Result<Box<dyn Transaction>>;
}

/// A transaction. Its commit fails if a key that it has read has changed since.
#[async_trait(?Send)]
pub trait Transaction {
    /// Returns the version at which it reads.
    async fn version(&self) -> Result<u64>;
    /// Returns the value of a key.
    async fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>>;
    /// Returns the first `limit` keys from `begin` and before `end`.
    async fn range(&self, begin: &[u8], end: &[u8], limit: usize) -> Result<Vec<Pair>>;
    /// Sets a key.
    fn set(&self, key: &[u8], value: &[u8]);
    /// Clears a key.
    fn clear(&self, key: &[u8]);
    /// Clears the keys from `begin` and before `end`.
    fn clear_range(&self, begin: &[u8], end: &[u8]);
    /// Returns the version of the commit.
    async fn commit(self: Box<Self>) -> Result<i64>;
}
