//! Compares a copy with a database that keeps changing, by the first keys of each one-byte prefix.
//! Locked databases can be sampled too. Keys and values never reach the log.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use aws_lc_rs::digest::{SHA256, digest};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};

use crate::context::client::{Access, Transaction};
use crate::database::{DATA_PREFIX, Database};

/// The keys of each prefix.
pub(crate) const ORIGINAL_LIMIT: usize = 1000;
/// More, because the copy may have keys that were added or deleted since the original was read.
pub(crate) const COPY_LIMIT: usize = 4000;
/// Each range takes several round trips, and the database can be in another region.
const CONCURRENT_RANGES: usize = 4;

pub(crate) fn all_prefixes() -> BTreeSet<u8> {
    (0..0xff).collect()
}

/// Keys with the hashes of their values. Our own keys, such as the heartbeat, are left out.
#[derive(Default)]
pub(crate) struct Sample(BTreeSet<(Vec<u8>, Vec<u8>)>);

impl Sample {
    /// Reads each prefix in a transaction of its own.
    pub(crate) async fn read(
        database: Database<'_>,
        prefixes: BTreeSet<u8>,
        limit: usize,
    ) -> Result<Self> {
        Self::collect(prefixes, async |prefix| {
            let read = async |it: Box<dyn Transaction>| Self::of_prefix(&*it, prefix, limit).await;
            database.transact(Access::Admin, read).await
        })
        .await
    }

    /// Reads in one transaction, and also returns its version. That ends after five seconds, so
    /// this skips the empty prefixes, and reads fewer keys if it has to.
    pub(crate) async fn read_one_version(database: Database<'_>) -> Result<(Self, u64)> {
        let prefixes = Self::read(database, all_prefixes(), 1).await?;
        // Our own keys can be the first of their prefix, and hide the others.
        let mut prefixes = prefixes.prefixes();
        prefixes.extend(DATA_PREFIX.first());
        let read = async |limit| {
            let read = async |transaction: Box<dyn Transaction>| {
                let of_prefix = async |prefix| Self::of_prefix(&*transaction, prefix, limit).await;
                let sample = Self::collect(prefixes.clone(), of_prefix).await?;
                Ok((sample, transaction.version().await?))
            };
            database.transact(Access::Admin, read).await
        };
        let mut result = read(ORIGINAL_LIMIT).await;
        for limit in [300, 100, 30, 10] {
            if result.is_err() {
                result = read(limit).await;
            }
        }
        result.map_err(|error| {
            error.context(
                "cannot read a sample of the database in one transaction. Check that it is \
                 available, and run this again",
            )
        })
    }

    async fn collect(
        prefixes: BTreeSet<u8>,
        read: impl AsyncFn(u8) -> Result<Self>,
    ) -> Result<Self> {
        let parts = stream::iter(prefixes).map(|prefix| read(prefix));
        let parts = parts.buffer_unordered(CONCURRENT_RANGES);
        Ok(Self(parts.map_ok(|part| part.0).try_concat().await?))
    }

    async fn of_prefix(transaction: &dyn Transaction, prefix: u8, limit: usize) -> Result<Self> {
        let end = prefix.saturating_add(1);
        let pairs = transaction.range(&[prefix], &[end], limit).await?;
        let others = pairs
            .into_iter()
            .filter(|(key, _)| !key.starts_with(DATA_PREFIX));
        let hashed = others.map(|(key, value)| (key, digest(&SHA256, &value).as_ref().to_vec()));
        Ok(Self(hashed.collect()))
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn prefixes(&self) -> BTreeSet<u8> {
        let keys = self.0.iter().map(|(key, _)| key);
        keys.filter_map(|key| key.first().copied()).collect()
    }

    /// Returns the keys that `other` does not have with the same value.
    pub(crate) fn without(&self, other: &Self) -> Self {
        Self(&self.0 - &other.0)
    }

    pub(crate) fn common_with(&self, other: &Self) -> Self {
        Self(&self.0 & &other.0)
    }
}

/// Returns the result of a comparison as a sentence, if it has found no difference.
pub(crate) fn conclude(compared: usize, missing: usize) -> Result<String> {
    ensure!(compared > 0, "the database has no keys to compare");
    ensure!(
        missing == 0,
        "{missing} of {compared} keys are missing in the copy, or have another value"
    );
    Ok(format!("All {compared} compared keys are equal."))
}
