//! Reads both databases, which mutual TLS authenticates, and does what [`Link::decide`] says.

use anyhow::{Context as _, Result};
use inferadb_agent_protocol::{Change, Key, Values};
use inferadb_recovery::Version;
use inferadb_recovery::pods::{Echo, Link, Side};

use super::echo;
use super::folder::{CHECKED, DESTINATION, Folder, LOCAL, REMOTE, SOURCE};
use crate::context::Context;
use crate::context::client::Access;
use crate::database::{
    Database, RECOVERY, REPLICATION_ID, apply, echo_key, read_copies, read_values, read_version,
};
use crate::fencing::lock::fence;

struct Reading {
    values: Values,
    version: Version,
    recovery: Vec<u8>,
    replication_id: Option<Vec<u8>>,
    copies: Vec<Vec<u8>>,
}

async fn read(database: Database<'_>) -> Result<Reading> {
    database
        .transact(Access::Admin, async |transaction| {
            let (values, version, recovery, replication_id, copies) = tokio::try_join!(
                read_values(&*transaction),
                read_version(&*transaction),
                transaction.get(RECOVERY),
                transaction.get(REPLICATION_ID),
                read_copies(&*transaction),
            )?;
            Ok(Reading {
                values,
                version,
                recovery: recovery.unwrap_or_default(),
                replication_id: replication_id.filter(|id| !id.is_empty()),
                copies,
            })
        })
        .await
        .with_context(|| format!("cannot read the database of {}", database.file))
}

pub(crate) async fn round(context: &Context, folder: &Folder) -> Result<()> {
    let Some(remote_content) = folder.read(REMOTE).await? else {
        return Ok(());
    };
    let files = [LOCAL, REMOTE].map(|name| folder.path(name));
    let [local, remote] = files.each_ref().map(|file| Database::new(context, file));
    let started = context.host.now();
    // The echo must not claim a later moment than that at which the remote database was read.
    let own = read(local).await?;
    let other = read(remote).await?;
    let is_fed = own
        .replication_id
        .as_ref()
        .is_some_and(|id| other.copies.iter().any(|copy| copy.ends_with(id)));
    let keys = own.values.for_pods()?;
    let link = Link::decide(&keys, &other.values.for_pods()?, is_fed);

    for (name, is_allowed) in [(SOURCE, link.copies_in), (DESTINATION, link.copies_back)] {
        let content = if is_allowed { &remote_content } else { "" };
        folder.publish(name, content).await?;
    }
    let milliseconds = started.as_millis().to_string();
    folder.publish(CHECKED, &milliseconds).await?;

    match link.fence {
        Some((Side::Local, newer)) => fence(local, &own.values, newer).await?,
        Some((Side::Remote, newer)) => fence(remote, &other.values, newer).await?,
        None => {}
    }
    let Some(region) = keys.region.filter(|_| link.confirms) else {
        return Ok(());
    };
    let echo = Echo {
        version: own.version,
        time: started,
    };
    let echo = echo::encode(echo, &own.recovery);
    let expected = other.values.entries(&[Key::Stamp])?;
    remote
        .commit_if(Access::Client, &expected, |transaction| {
            apply(transaction, &[Change::set(Key::Standby, &milliseconds)]);
            transaction.set(&echo_key(region), echo.as_bytes());
        })
        .await
}
