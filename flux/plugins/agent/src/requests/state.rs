//! The command `state`.

use anyhow::Result;
use inferadb_agent_protocol::{FORMAT, State};
use inferadb_recovery::Name;

use crate::context::client::{Access, Transaction};
use crate::database::{
    DATA_PREFIX, Database, RECOVERY, REPLICATION_ID, echo_key, read_any_values, read_copies,
    read_format, read_version,
};
use crate::replication::echo;

/// The first key after those with [`DATA_PREFIX`].
const AFTER_OWN_KEYS: &[u8] = b"inferadb-deploy0";

pub(crate) async fn read(database: Database<'_>, region: Name) -> Result<State> {
    let echo_key = echo_key(region);
    // First, so that the guard of the next step notices any command that changes the replication.
    let (format, keys, version, is_empty, copies, replication_id, recovery, echo) = database
        .transact(Access::Admin, async |transaction| {
            tokio::try_join!(
                // The plugin refuses a newer format. A failure here would look like an outage.
                read_format(&*transaction),
                read_any_values(&*transaction),
                read_version(&*transaction),
                is_empty(&*transaction),
                read_copies(&*transaction),
                transaction.get(REPLICATION_ID),
                transaction.get(RECOVERY),
                transaction.get(&echo_key),
            )
        })
        .await?;
    let now = database.context.host.now();
    let echo = echo.and_then(|echo| echo::decode(&echo, &recovery.unwrap_or_default()));
    let age = echo.and_then(|echo| echo.age(version, now));
    Ok(State {
        format: format.max(Some(FORMAT)),
        keys,
        version: version.0,
        time: now.as_millis().try_into()?,
        is_empty,
        age: age.map(|age| age.as_millis().try_into()).transpose()?,
        replication_id: replication_id.map(hex::encode).filter(|id| !id.is_empty()),
        copies: copies.iter().map(hex::encode).collect(),
        replication: database.replication_status().await?,
    })
}

async fn is_empty(transaction: &dyn Transaction) -> Result<bool> {
    let before = transaction.range(b"", DATA_PREFIX, 1).await?;
    let after = transaction.range(AFTER_OWN_KEYS, b"\xff", 1).await?;
    Ok(before.is_empty() && after.is_empty())
}
