//! Transactions through FoundationDB's client library. It reads its TLS settings from the
//! variables that start with `FDB_TLS_`.

use std::cell::{OnceCell, RefCell};
use std::collections::HashMap;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use async_trait::async_trait;
use foundationdb::api::{FdbApiBuilder, NetworkAutoStop};
use foundationdb::options::{NetworkOption, StreamingMode, TransactionOption};
use foundationdb::{Database, FdbError, RangeOption};
use futures_util::TryStreamExt as _;
use inferadb_agent::{Access, Client, Pair, Transaction, Transient};

/// The variable with the folder of the libraries for other versions. FoundationDB's own would also
/// reach `fdbcli`, which fails with a library that is older than itself.
const LIBRARIES: &str = "CLIENT_LIBRARIES";
const DATABASE_LOCKED: i32 = 1038;
const MAX_SHUTDOWN: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(crate) struct Library {
    /// By their cluster files, with the content that each had.
    databases: RefCell<HashMap<String, (String, Database)>>,
    /// Started on first use. It must be dropped after the databases.
    network: OnceCell<NetworkAutoStop>,
}

impl Library {
    fn start(&self) -> Result<()> {
        if self.network.get().is_none() {
            let mut builder = FdbApiBuilder::default().build()?;
            if let Ok(folder) = std::env::var(LIBRARIES) {
                builder = builder.set_option(NetworkOption::ExternalClientDirectory(folder))?;
            }
            // SAFETY: The handle must be dropped before the process exits. `main` owns it, and the
            // agent only ends by returning from there.
            #[expect(unsafe_code, reason = "the crate has no safe way to start")]
            let network = unsafe { builder.boot() }?;
            self.network.get_or_init(|| network);
        }
        Ok(())
    }
}

impl Drop for Library {
    /// Stopping the network waits for its thread, which may be what hangs.
    fn drop(&mut self) {
        std::thread::spawn(|| {
            std::thread::sleep(MAX_SHUTDOWN);
            std::process::abort();
        });
    }
}

#[async_trait(?Send)]
impl Client for Library {
    async fn begin(
        &self,
        cluster_file: &str,
        access: Access,
        limit: Duration,
    ) -> Result<Box<dyn Transaction>> {
        let content = tokio::fs::read_to_string(cluster_file)
            .await
            .with_context(|| format!("cannot read {cluster_file}"))?;
        self.start().context("cannot start the client library")?;
        let mut databases = self.databases.borrow_mut();
        // A connection stays with its first database, even if the file now names another.
        let database = match databases.remove(cluster_file) {
            Some((old, database)) if old == content => database,
            _ => Database::from_path(cluster_file).map_err(failure)?,
        };
        let transaction = database.create_trx();
        databases.insert(cluster_file.to_owned(), (content, database));
        let transaction = transaction.map_err(failure)?;
        let options = [
            TransactionOption::Timeout(limit.as_millis().try_into()?),
            TransactionOption::AccessSystemKeys,
        ];
        let lock_aware = (access == Access::Admin).then_some(TransactionOption::LockAware);
        for option in options.into_iter().chain(lock_aware) {
            transaction.set_option(option).map_err(failure)?;
        }
        Ok(Box::new(Open(transaction)))
    }
}

struct Open(foundationdb::Transaction);

#[async_trait(?Send)]
impl Transaction for Open {
    async fn version(&self) -> Result<u64> {
        let version = self.0.get_read_version().await.map_err(failure)?;
        Ok(version.try_into()?)
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let value = self.0.get(key, false).await.map_err(failure)?;
        Ok(value.map(|value| value.to_vec()))
    }

    async fn range(&self, begin: &[u8], end: &[u8], limit: usize) -> Result<Vec<Pair>> {
        let mut range = RangeOption::from((begin, end));
        range.limit = Some(limit);
        range.mode = StreamingMode::WantAll;
        // `get_range` would only return the first batch.
        let pairs = self.0.get_ranges_keyvalues(range, false);
        let pairs = pairs.map_ok(|pair| (pair.key().to_vec(), pair.value().to_vec()));
        pairs.try_collect().await.map_err(failure)
    }

    fn set(&self, key: &[u8], value: &[u8]) {
        self.0.set(key, value);
    }

    fn clear(&self, key: &[u8]) {
        self.0.clear(key);
    }

    fn clear_range(&self, begin: &[u8], end: &[u8]) {
        self.0.clear_range(begin, end);
    }

    async fn commit(self: Box<Self>) -> Result<i64> {
        let committed = self
            .0
            .commit()
            .await
            .map_err(|error| classify(*error, error.is_retryable_not_committed()))?;
        committed.committed_version().map_err(failure)
    }
}

/// Before the commit, even an error that could hide one is harmless. With several libraries, the
/// first transaction always gets such an error.
fn failure(error: FdbError) -> anyhow::Error {
    classify(error, error.is_retryable())
}

fn classify(error: FdbError, is_retryable: bool) -> anyhow::Error {
    let message = format!("{} ({})", error.message(), error.code());
    // The library would wait for the end of a lock.
    if is_retryable && error.code() != DATABASE_LOCKED {
        Transient(message).into()
    } else {
        anyhow!(message)
    }
}
