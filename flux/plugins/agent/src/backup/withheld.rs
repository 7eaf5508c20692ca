//! Keeps a new database from its clients while its bucket has the backup of other data.
//!
//! The heartbeat stores a key with the identity of a new database, and the gate stays closed while
//! that key exists. Only the backup agents can read the bucket, so they remove the key.

use std::time::Duration;

use anyhow::{Context as _, Result};
use inferadb_agent_protocol::{Key, Withheld};
use inferadb_recovery::Stamp;

use super::contents;
use crate::bucket::{BackupUrl, Bucket};
use crate::context::client::{Access, Transaction};
use crate::context::files;
use crate::database::{Database, read_values, system_key};

const TIMEOUT: Duration = Duration::from_mins(1);
const KEY: &str = "withheld";
/// The value until the bucket has been read. Afterwards, it is the name of the newest backup.
const UNCHECKED: &[u8] = b"?";

/// Marks a database as new.
pub(crate) fn begin(transaction: &dyn Transaction) {
    transaction.set(&system_key(KEY), UNCHECKED);
}

/// Returns what the key says. A restore, a failover and a replication leave the key behind, and
/// void it by raising the counter.
pub(crate) async fn read(transaction: &dyn Transaction) -> Result<Option<Withheld>> {
    let value = transaction.get(&system_key(KEY)).await?;
    Ok(value.map(|value| match &*value {
        UNCHECKED => Withheld::ForCheck,
        _ => Withheld::ForBackup,
    }))
}

/// Opens a new database if it can hide no data, and returns whether it may start a backup.
///
/// The backup of an empty database would become the newest one, and make that of the data expire.
pub(super) async fn release(database: Database<'_>, url: &BackupUrl) -> Result<bool> {
    let state = database.transact(Access::Admin, async |transaction| {
        let stamp = read_values(&*transaction)
            .await?
            .parse::<Stamp>(Key::Stamp)?;
        Ok((stamp, read(&*transaction).await?))
    });
    let (stamp, withheld) = state.await?;
    // The heartbeat has not marked it yet.
    let Some(stamp) = stamp else { return Ok(false) };
    if withheld.is_none() {
        return Ok(true);
    }
    let obstacle = if stamp.is_established() {
        None
    } else {
        other_backup(database, url).await?
    };
    let write = database.transact(Access::Admin, async |transaction| {
        match &obstacle {
            // The other agent can have opened it, and started the backup that this one has found.
            Some(_) if read(&*transaction).await?.is_none() => {}
            Some(name) => transaction.set(&system_key(KEY), name.as_bytes()),
            None => transaction.clear(&system_key(KEY)),
        }
        transaction.commit().await
    });
    write.await?;
    if let Some(name) = obstacle
        .as_ref()
        .filter(|_| withheld == Some(Withheld::ForCheck))
    {
        database.context.host.print(&format!(
            "The database is new, and the bucket has the backup {name}. The database stays closed \
             until you restore or abandon that backup."
        ));
    }
    Ok(obstacle.is_none())
}

/// Returns the newest backup in the bucket, unless a person has given up exactly that one.
async fn other_backup(database: Database<'_>, url: &BackupUrl) -> Result<Option<String>> {
    let context = database.context;
    let list = async { contents::names(&Bucket::open(context, url).await?).await };
    let names = tokio::time::timeout(TIMEOUT, list).await;
    let newest = names.context("the bucket does not answer")??.pop();
    let abandoned = match context.host.variable("ABANDONED_BACKUP_FILE") {
        Some(file) => files::read(file).await?,
        None => None,
    };
    Ok(newest.filter(|name| abandoned.as_ref() != Some(name)))
}
