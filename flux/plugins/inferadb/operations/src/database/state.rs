//! The output of `flux/database/scripts/state.sh`. What is not understood is an error.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::time::Duration;

use inferadb_recovery::{Name, Operation, Replication, Stamp, Version};
use inferadb_terminal::error::{Error, Result};
use serde::Deserialize;

use super::records::{Details, Holder, Outcome, decode, decode_operation};
use super::timeline::Timestamp;
use crate::output::one_line;

/// The keys that must not change between an observation and its step.
const GUARDED_KEYS: [&str; 6] = ["lease", "stamp", "lock", "fence", "source", "operation"];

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
    copies: String,
    /// `NAME=VALUE` for each of [`GUARDED_KEYS`].
    pub(super) guarded: Vec<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Output {
    keys: Keys,
    version: String,
    time: Timestamp,
    is_empty: bool,
    age: Option<u64>,
    copies: String,
    replication: String,
}

/// A key that does not exist has an empty value.
#[derive(Deserialize)]
struct Keys(BTreeMap<String, String>);

impl Keys {
    fn text(&self, name: &str) -> Result<&str> {
        let value = self.0.get(name).map(String::as_str);
        value.ok_or_else(|| unexpected("state.sh"))
    }

    fn has(&self, name: &str) -> Result<bool> {
        Ok(!self.text(name)?.is_empty())
    }

    fn read<T>(&self, name: &str, parse: impl Fn(&str) -> Option<T>) -> Result<Option<T>> {
        match self.text(name)? {
            "" => Ok(None),
            text => parse(text).map(Some).ok_or_else(|| {
                Error::new(format!("the key `{name}` has an unknown value")).next(
                    "Use the plugin that belongs to this repository. If somebody has set the key \
                     by hand, correct it: docs/operate/fencing.md.",
                )
            }),
        }
    }

    fn parse<T: FromStr>(&self, name: &str) -> Result<Option<T>> {
        self.read(name, |text| text.parse().ok())
    }
}

impl State {
    pub(super) fn parse(text: &str) -> Result<Self> {
        let output: Output = serde_json::from_str(text).map_err(|_| unexpected("state.sh"))?;
        let keys = output.keys;
        let heartbeat = keys.parse("version")?.map(Version);
        let seal = keys.parse("seal")?.map(Version);
        let guarded = GUARDED_KEYS
            .iter()
            .map(|name| Ok(format!("{name}={}", keys.text(name)?)));
        Ok(Self {
            region: keys.parse("region")?,
            stamp: keys.parse("stamp")?,
            fence: keys.parse("fence")?,
            source: keys.parse("source")?,
            ceiling: keys.parse("ceiling")?.unwrap_or(0),
            is_empty: output.is_empty,
            is_locked: keys.has("lock")?,
            is_restored: keys.has("restored")?,
            is_delegated: keys.has("finish")?,
            is_unreported: keys.has("unreported")?,
            has_standby: keys.has("standby")?,
            operation: keys.read("operation", decode_operation)?,
            details: keys.read("details", decode)?,
            outcome: keys.read("outcome", decode)?,
            holder: keys.read("lease", decode)?,
            renewed: keys.parse("renewed")?.map(Timestamp),
            replication: parse_replication(&output.replication)?,
            version: Version(
                output
                    .version
                    .parse()
                    .map_err(|_| unexpected("getversion"))?,
            ),
            heartbeat,
            // A heartbeat after the seal shows that the database was unlocked in between. Trusting
            // that seal would hide the commits since then from the loss.
            seal: seal.filter(|_| seal == heartbeat),
            age: output.age.map(Duration::from_millis),
            last_write: keys.parse("heartbeat")?.map(Timestamp),
            time: output.time,
            replication_id: keys.parse("replication_id")?,
            copies: output.copies,
            guarded: guarded.collect::<Result<_>>()?,
        })
    }

    /// Returns the number of standbys and backups for which it keeps all mutations.
    pub(crate) fn copies(&self) -> usize {
        self.copies.lines().count()
    }

    /// Whether it keeps all mutations for a standby.
    pub(crate) fn feeds(&self, standby: &Self) -> bool {
        let id = standby.replication_id.as_ref();
        id.is_some_and(|id| self.copies.lines().any(|key| key.ends_with(id)))
    }
}

/// Reads the first line of `fdbdr status` (`getStatus` in
/// `fdbclient/DatabaseBackupAgent.actor.cpp`).
pub(super) fn parse_replication(line: &str) -> Result<Replication> {
    let states = [
        ("No previous backups", Replication::None),
        ("has been aborted", Replication::None),
        ("has been partially aborted", Replication::Aborting),
        ("(just started)", Replication::Submitted),
        ("is NOT a complete copy", Replication::Copying),
        ("is a complete copy", Replication::Complete),
    ];
    let version = line
        .split_once("completed at version ")
        .and_then(|(_, rest)| rest.trim_end_matches('.').parse().ok());
    let state = version
        .map(|version| Replication::Switched(Version(version)))
        .or_else(|| Some(states.iter().find(|(text, _)| line.contains(text))?.1));
    state.ok_or_else(|| {
        Error::unreachable(format!(
            "`fdbdr status` printed no known state: {}",
            one_line(line, 200)
        ))
    })
}

pub(super) fn unexpected(command: &str) -> Error {
    Error::new(format!("cannot read the output of `{command}`"))
        .next("Use the plugin that belongs to this repository.")
}
