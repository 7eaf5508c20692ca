//! Locks a database for good.

use anyhow::Result;
use inferadb_agent_protocol::{Change, Key, Values};
use inferadb_recovery::Stamp;

use crate::context::client::Access;
use crate::database::{Database, apply};

/// Locks it because of a newer stamp, unless it has changed since it had these values.
pub(crate) async fn fence(database: Database<'_>, values: &Values, newer: Stamp) -> Result<()> {
    let expected = values.entries(&[Key::Stamp, Key::Fence, Key::Lock, Key::Operation])?;
    let mut changes = vec![Change::set(Key::Fence, newer)];
    // An existing lock stays, because DR agents check that it is theirs.
    if !values.has(Key::Lock)? {
        changes.push(Change::set(Key::Lock, 1));
    }
    database
        .commit_if(Access::Admin, &expected, |it| apply(it, &changes))
        .await?;
    let stamp = values.parse::<String>(Key::Stamp)?.unwrap_or_default();
    let message = format!("Locked the data {stamp}, because {newer} is newer.");
    database.context.host.print(&message);
    Ok(())
}
