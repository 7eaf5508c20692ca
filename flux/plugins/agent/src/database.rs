//! Reads and writes the keys of `docs/operate/fencing.md`.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use futures_util::future::try_join_all;
use inferadb_agent_protocol::{BackupStatus, Change, Entry, FORMAT, Key, Values};
use inferadb_recovery::{Identity, Name, Stamp, Version};

use crate::context::Context;
use crate::context::client::{Access, Hangs, Transaction, Transient};

/// The start of our keys in the data, which replication and backups copy.
pub(crate) const DATA_PREFIX: &[u8] = b"inferadb-deploy/";
pub(crate) const SECRET: &[u8] = b"inferadb-deploy/secret";
/// Changes at each recovery.
pub(crate) const RECOVERY: &[u8] = b"\xff/globals/lastEpochEnd";
const SYSTEM_PREFIX: &[u8] = b"\xff\x02/inferadb/";
const FORMAT_KEY: &[u8] = b"\xff\x02/inferadb/format";
const LOCK: &[u8] = b"\xff/dbLocked";
/// FoundationDB reads a version of 10 bytes and an ID of 16 from a lock (`lockDatabase` in
/// `fdbclient/ManagementAPI.actor.cpp`).
const OWN_LOCK: &[u8] = b"0000000000inferadb-fencing";
pub(crate) const REPLICATION_ID: &[u8] = b"\xff\x02/db-backup-agent/\x01tagname\x00\x01default\x00";
/// Each copy for which a database keeps mutations has a key in this range.
pub(crate) const COPIES: [&[u8]; 2] = [
    b"\xff\x02/sharedLogRangesConfig/backupLatestVersions/",
    b"\xff\x02/sharedLogRangesConfig/backupLatestVersions0",
];
const MAX_COPIES: usize = 100;

const TIMEOUT: Duration = Duration::from_secs(10);
/// The client library enforces a transaction's limit itself, unless it hangs.
const GRACE: Duration = Duration::from_secs(5);
const MAX_RETRIES: u32 = 5;
const PROGRAM_TIMEOUT: Duration = Duration::from_secs(30);

/// A transaction has found other values than it expected.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct HasChanged(pub(crate) String);

/// A database, by its cluster file.
#[derive(Clone, Copy)]
pub(crate) struct Database<'a> {
    pub(crate) context: &'a Context,
    pub(crate) file: &'a str,
}

impl<'a> Database<'a> {
    pub(crate) fn new(context: &'a Context, file: &'a str) -> Self {
        Self { context, file }
    }

    /// Runs a transaction, and repeats it if it has certainly not committed.
    pub(crate) async fn transact<T>(
        self,
        access: Access,
        work: impl AsyncFn(Box<dyn Transaction>) -> Result<T>,
    ) -> Result<T> {
        self.transact_within(TIMEOUT, access, work).await
    }

    pub(crate) async fn transact_within<T>(
        self,
        limit: Duration,
        access: Access,
        work: impl AsyncFn(Box<dyn Transaction>) -> Result<T>,
    ) -> Result<T> {
        let Context { host, client } = self.context;
        let mut retries = 0..MAX_RETRIES;
        loop {
            let attempt = async { work(client.begin(self.file, access, limit).await?).await };
            let result = tokio::time::timeout(limit + GRACE, attempt).await;
            match (result.map_err(|_| Hangs)?, retries.next()) {
                (Err(error), Some(retry)) if error.is::<Transient>() => {
                    host.sleep(Duration::from_millis(20 << retry)).await;
                }
                (result, _) => return result,
            }
        }
    }

    /// Returns whether the operator has created the cluster file, but has no coordinators yet.
    pub(crate) async fn has_empty_file(self) -> bool {
        let text = crate::context::files::read(self.file).await;
        text.is_ok_and(|text| text.is_some_and(|text| text.trim().is_empty()))
    }

    pub(crate) async fn values(self) -> Result<Values> {
        self.transact(Access::Admin, async |it| read_values(&*it).await)
            .await
    }

    /// Writes, if some keys still have their values.
    pub(crate) async fn commit_if(
        self,
        access: Access,
        expected: &[Entry],
        write: impl Fn(&dyn Transaction),
    ) -> Result<()> {
        self.transact(access, async |transaction| {
            expect(&*transaction, expected).await?;
            write(&*transaction);
            transaction.commit().await.map(drop)
        })
        .await
    }

    /// Returns `fdbbackup status` of the continuous backup.
    pub(crate) async fn backup_status(self) -> Result<BackupStatus> {
        let command = ["fdbbackup", "status", "-C", self.file, "--json"];
        let output = self.context.host.output(&command, PROGRAM_TIMEOUT).await?;
        BackupStatus::parse(&output).context("cannot read the output of `fdbbackup status`")
    }

    /// Returns the first line of `fdbdr status`, for the replication into this database.
    pub(crate) async fn replication_status(self) -> Result<String> {
        // It only needs the source for the lag, and would hang without it.
        let command = ["fdbdr", "status", "-s", self.file, "-d", self.file];
        let output = self.context.host.output(&command, PROGRAM_TIMEOUT).await?;
        Ok(output.lines().next().unwrap_or_default().to_owned())
    }

    pub(crate) async fn restore_status(self) -> Result<String> {
        let command = ["fdbrestore", "status", "--dest-cluster-file", self.file];
        self.context.host.output(&command, PROGRAM_TIMEOUT).await
    }
}

pub(crate) fn bytes_of(key: Key) -> Vec<u8> {
    match key {
        Key::Lock => LOCK.to_vec(),
        _ if key.is_copied() => [DATA_PREFIX, key.to_string().as_bytes()].concat(),
        _ => system_key(&key.to_string()),
    }
}

pub(crate) fn system_key(name: &str) -> Vec<u8> {
    [SYSTEM_PREFIX, name.as_bytes()].concat()
}

pub(crate) fn echo_key(region: Name) -> Vec<u8> {
    [DATA_PREFIX, format!("echo-{region}").as_bytes()].concat()
}

async fn read(transaction: &dyn Transaction, key: Key) -> Result<Entry> {
    let text = match transaction.get(&bytes_of(key)).await? {
        Some(_) if key == Key::Lock => "1".to_owned(),
        Some(value) => String::from_utf8_lossy(&value).into_owned(),
        None => String::new(),
    };
    Ok(Entry(key, text))
}

/// Returns the format that the database has stored.
pub(crate) async fn read_format(transaction: &dyn Transaction) -> Result<Option<u32>> {
    let Some(value) = transaction.get(FORMAT_KEY).await? else {
        return Ok(None);
    };
    let format = String::from_utf8_lossy(&value).parse();
    format.map(Some).context("the key `format` is no number")
}

/// Fails if a later release has written the keys, because this one could misread them.
async fn check_format(transaction: &dyn Transaction) -> Result<()> {
    let format = read_format(transaction).await?.unwrap_or(FORMAT);
    ensure!(
        format <= FORMAT,
        "the database's keys have the format {format}, which only a later release knows. Deploy \
         that release in this region."
    );
    Ok(())
}

/// Stores this release's format. Only the region's own pods may call this: a standby gets a new
/// release first, and would stop the pods of the active region.
pub(crate) async fn store_format(transaction: &dyn Transaction) -> Result<()> {
    // Every transaction reads the key, so a needless write would make them conflict.
    if read_format(transaction).await?.is_none_or(|it| it < FORMAT) {
        transaction.set(FORMAT_KEY, FORMAT.to_string().as_bytes());
    }
    Ok(())
}

/// Returns the values of all keys, unless their format is newer than this release.
pub(crate) async fn read_values(transaction: &dyn Transaction) -> Result<Values> {
    let (values, ()) = tokio::try_join!(read_any_values(transaction), check_format(transaction))?;
    Ok(values)
}

pub(crate) async fn read_any_values(transaction: &dyn Transaction) -> Result<Values> {
    let entries = try_join_all(Key::all().map(|key| read(transaction, key))).await?;
    Ok(entries.into_iter().collect())
}

pub(crate) async fn read_version(transaction: &dyn Transaction) -> Result<Version> {
    transaction.version().await.map(Version)
}

/// Returns the ID of each backup and standby for which a database keeps mutations.
pub(crate) async fn read_copies(transaction: &dyn Transaction) -> Result<Vec<Vec<u8>>> {
    let [begin, end] = COPIES;
    let copies = transaction.range(begin, end, MAX_COPIES).await?;
    let ids = copies.iter().filter_map(|(key, _)| key.strip_prefix(begin));
    Ok(ids.map(<[u8]>::to_vec).collect())
}

/// Fails with [`HasChanged`] unless the keys have these values. Besides their format, it reads no
/// others, so that the heartbeat causes no conflict.
pub(crate) async fn expect(transaction: &dyn Transaction, expected: &[Entry]) -> Result<()> {
    let actual = try_join_all(expected.iter().map(|it| read(transaction, it.0)));
    let (actual, ()) = tokio::try_join!(actual, check_format(transaction))?;
    match actual
        .iter()
        .zip(expected)
        .find(|(it, wanted)| it != wanted)
    {
        Some((Entry(key, _), _)) => Err(HasChanged(format!("the key {key} has changed")).into()),
        None => Ok(()),
    }
}

pub(crate) fn apply(transaction: &dyn Transaction, changes: &[Change]) {
    for change in changes {
        match change {
            Change::ClearData => transaction.clear_range(b"", b"\xff"),
            Change::Write(Entry(key, value)) => match (*key, value.as_str()) {
                (key, "") => transaction.clear(&bytes_of(key)),
                (Key::Lock, _) => transaction.set(LOCK, OWN_LOCK),
                (key, value) => transaction.set(&bytes_of(key), value.as_bytes()),
            },
        }
    }
}

/// Returns the stamp of a new database.
pub(crate) fn new_stamp(region: Name) -> Stamp {
    Stamp {
        identity: Identity(rand::random()),
        epoch: inferadb_recovery::Epoch { counter: 0, region },
    }
}
