//! The output of `fdb-agent state`. What is not understood is an error.

use std::time::Duration;

use inferadb_agent_protocol::{
    Entry, FORMAT, InvalidValue, Key, State as Output, decode, decode_operation, parse_replication,
};
use inferadb_recovery::{Name, Operation, Replication, Stamp, Version};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use serde_json::Value as Json;

use super::stored_values::{Details, Holder, Outcome};
use super::timeline::Timestamp;
use crate::output::one_line;

/// The keys that must not change between an observation and its step.
const GUARDED_KEYS: [Key; 6] = [
    Key::Lease,
    Key::Stamp,
    Key::Lock,
    Key::Fence,
    Key::Source,
    Key::Operation,
];

/// The state of a database. [`inferadb_recovery::Database`] describes the fields that both have.
#[derive(Debug)]
pub(crate) struct State {
    /// The region of the database, as its own `fdb-status` has stored it.
    pub(crate) region: Option<Name>,
    pub(crate) stamp: Option<Stamp>,
    pub(crate) fence: Option<Stamp>,
    pub(crate) source: Option<Stamp>,
    pub(crate) ceiling: u32,
    pub(crate) is_empty: bool,
    pub(crate) is_locked: bool,
    pub(crate) is_restored: bool,
    pub(crate) is_delegated: bool,
    pub(crate) is_unreported: bool,
    /// Whether a standby has contacted it since it became active.
    pub(crate) has_standby: bool,
    pub(crate) operation: Option<Operation>,
    pub(crate) details: Option<Details>,
    pub(crate) outcome: Option<Outcome>,
    pub(crate) holder: Option<Holder>,
    /// When the holder last renewed the lease.
    pub(crate) renewed: Option<Timestamp>,
    pub(crate) replication: Replication,
    pub(crate) version: Version,
    pub(crate) heartbeat: Option<Version>,
    pub(crate) seal: Option<Version>,
    pub(crate) age: Option<Duration>,
    /// The time of the heartbeat, by the clock of the region that wrote it. It is only for people.
    pub(crate) last_write: Option<Timestamp>,
    /// The pod's time.
    pub(crate) time: Timestamp,
    replication_id: Option<String>,
    copies: Vec<String>,
    /// The values of [`GUARDED_KEYS`].
    pub(super) guarded: Vec<Entry>,
}

impl State {
    pub(super) fn parse(text: &str) -> Result<Self> {
        let unreadable = |_| unexpected("fdb-agent state");
        let output: Json = serde_json::from_str(text).map_err(unreadable)?;
        // First, because a newer format can have keys that this release does not know.
        if let Some(format) = output["format"].as_u64().filter(|it| *it > FORMAT.into()) {
            return Err(Error::new(format!(
                "the database's keys have the format {format}, which only a later release knows"
            ))
            .with_kind(ErrorKind::NewerFormat)
            .next("Install the newest release that this region has run, and use its plugin."));
        }
        let output: Output = serde_json::from_value(output).map_err(unreadable)?;
        let replication = parse_replication(&output.replication).ok_or_else(|| {
            Error::unreachable(format!(
                "`fdbdr status` printed no known state: {}",
                one_line(&output.replication, 200)
            ))
        })?;
        Self::of(output, replication).map_err(|error| {
            Error::new(error.to_string()).next(format!(
                "Use the plugin that belongs to this repository. If somebody has set the key by \
                 hand, correct it: {PAGES}/docs/operate/fencing.md."
            ))
        })
    }

    fn of(output: Output, replication: Replication) -> std::result::Result<Self, InvalidValue> {
        let keys = output.keys;
        let heartbeat = keys.parse(Key::Version)?.map(Version);
        let seal = keys.parse(Key::Seal)?.map(Version);
        Ok(Self {
            region: keys.parse(Key::Region)?,
            stamp: keys.parse(Key::Stamp)?,
            fence: keys.parse(Key::Fence)?,
            source: keys.parse(Key::Source)?,
            ceiling: keys.parse(Key::Ceiling)?.unwrap_or(0),
            is_empty: output.is_empty,
            is_locked: keys.has(Key::Lock)?,
            is_restored: keys.has(Key::Restored)?,
            is_delegated: keys.has(Key::Finish)?,
            is_unreported: keys.has(Key::Unreported)?,
            has_standby: keys.has(Key::Standby)?,
            operation: keys.read(Key::Operation, decode_operation)?,
            details: keys.read(Key::Details, decode)?,
            outcome: keys.read(Key::Outcome, decode)?,
            holder: keys.read(Key::Lease, decode)?,
            renewed: keys.parse(Key::Renewed)?.map(Timestamp),
            replication,
            version: Version(output.version),
            heartbeat,
            // A heartbeat after the seal shows that the database was unlocked in between. Trusting
            // that seal would hide the commits since then from the loss.
            seal: seal.filter(|_| seal == heartbeat),
            age: output.age.map(Duration::from_millis),
            last_write: keys.parse(Key::Heartbeat)?.map(Timestamp),
            time: Timestamp(output.time),
            replication_id: output.replication_id,
            copies: output.copies,
            guarded: keys.entries(&GUARDED_KEYS)?,
        })
    }

    /// Returns the number of standbys and backups for which it keeps all mutations.
    pub(crate) fn copies(&self) -> usize {
        self.copies.len()
    }

    /// Whether it keeps all mutations for a standby.
    pub(crate) fn feeds(&self, standby: &Self) -> bool {
        let id = standby.replication_id.as_ref();
        id.is_some_and(|id| self.copies.iter().any(|key| key.ends_with(id)))
    }
}

pub(super) fn unexpected(command: &str) -> Error {
    Error::new(format!("cannot read the output of `{command}`"))
        .next("Use the plugin that belongs to this repository.")
}
