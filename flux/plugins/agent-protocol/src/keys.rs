//! The keys that commands and pods store in a database. `docs/operate/fencing.md` describes them.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use clap::ValueEnum;
use inferadb_recovery::NextCounter;
use inferadb_recovery::pods::{Activity, Keys};
use serde::{Deserialize, Serialize};

use crate::encoding::decode_operation;

/// The format of the keys, which each database stores in its key `format`. A database without that
/// key has this format or an earlier one. Raise it if an earlier release would misread a value.
pub const FORMAT: u32 = 2;

/// A key that the plugin may read and write. The secret that signs epochs is not among them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
#[expect(missing_docs, reason = "see the page")]
pub enum Key {
    Ceiling,
    Details,
    Fence,
    Finish,
    Heartbeat,
    Lease,
    Lock,
    Operation,
    Outcome,
    Region,
    Renewed,
    Restored,
    Seal,
    Source,
    Stamp,
    Standby,
    Unreported,
    Version,
}

impl Key {
    /// Returns all keys.
    pub fn all() -> impl Iterator<Item = Self> {
        Self::value_variants().iter().copied()
    }

    /// Whether it is part of the data, so that replication and backups copy it.
    pub fn is_copied(self) -> bool {
        matches!(self, Self::Stamp | Self::Heartbeat | Self::Version)
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

/// A key and its value, written as `NAME=VALUE`. A key that does not exist has the empty value, and
/// any lock has the value 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry(pub Key, pub String);

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.0, self.1)
    }
}

impl FromStr for Entry {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (name, value) = text.split_once('=').ok_or("write it as NAME=VALUE")?;
        Ok(Self(Key::from_str(name, false)?, value.to_owned()))
    }
}

/// A write in a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// Sets a key, or clears it if the value is empty.
    Write(Entry),
    /// Clears all keys but the system's. It is written as `data=`.
    ClearData,
}

const CLEAR_DATA: &str = "data=";

impl Change {
    /// Sets a key.
    pub fn set(key: Key, value: impl fmt::Display) -> Self {
        Self::Write(Entry(key, value.to_string()))
    }

    /// Clears a key.
    pub fn clear(key: Key) -> Self {
        Self::set(key, "")
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write(entry) => entry.fmt(f),
            Self::ClearData => f.write_str(CLEAR_DATA),
        }
    }
}

impl FromStr for Change {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            CLEAR_DATA => Ok(Self::ClearData),
            _ => text.parse().map(Self::Write),
        }
    }
}

/// The value of the key `finish`, written as `TAG.COUNTER` or `TAG.COUNTER.SKIPPED`. It asks the
/// pods to activate the data when a restore ends. Format 1 only has the short form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delegation {
    /// `fdbrestore`'s name for the restore.
    pub tag: String,
    /// The counter of the new epoch.
    pub next: NextCounter,
}

impl fmt::Display for Delegation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.tag, self.next.counter)?;
        match self.next.skipped {
            0 => Ok(()),
            skipped => write!(f, ".{skipped}"),
        }
    }
}

impl FromStr for Delegation {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (tag, counter) = text.split_once('.').ok_or(())?;
        let (counter, skipped) = counter.split_once('.').unwrap_or((counter, "0"));
        Ok(Self {
            tag: tag.to_owned(),
            next: NextCounter {
                counter: counter.parse().map_err(drop)?,
                skipped: skipped.parse().map_err(drop)?,
            },
        })
    }
}

/// A key whose value was not understood, or was not read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InvalidValue(pub Key);

impl fmt::Display for InvalidValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the key `{}` has an unknown value", self.0)
    }
}

impl std::error::Error for InvalidValue {}

/// The values of all keys at one version, as in an [`Entry`].
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Values(BTreeMap<Key, String>);

impl FromIterator<Entry> for Values {
    fn from_iter<I: IntoIterator<Item = Entry>>(entries: I) -> Self {
        Self(entries.into_iter().map(|it| (it.0, it.1)).collect())
    }
}

impl Values {
    fn text(&self, key: Key) -> Result<&str, InvalidValue> {
        let value = self.0.get(&key).map(String::as_str);
        value.ok_or(InvalidValue(key))
    }

    /// Whether a key exists.
    pub fn has(&self, key: Key) -> Result<bool, InvalidValue> {
        Ok(!self.text(key)?.is_empty())
    }

    /// Returns the value of a key, or `None` if it does not exist.
    pub fn read<T>(
        &self,
        key: Key,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, InvalidValue> {
        match self.text(key)? {
            "" => Ok(None),
            text => parse(text).map(Some).ok_or(InvalidValue(key)),
        }
    }

    /// Like [`Values::read`].
    pub fn parse<T: FromStr>(&self, key: Key) -> Result<Option<T>, InvalidValue> {
        self.read(key, |text| text.parse().ok())
    }

    /// Returns some keys, for a transaction that expects them to be unchanged.
    pub fn entries(&self, keys: &[Key]) -> Result<Vec<Entry>, InvalidValue> {
        let entry = |key: &Key| Ok(Entry(*key, self.text(*key)?.to_owned()));
        keys.iter().map(entry).collect()
    }

    /// Returns the values as if a key did not exist.
    #[must_use]
    pub fn without(&self, key: Key) -> Self {
        let mut values = self.clone();
        values.0.insert(key, String::new());
        values
    }

    /// Returns what the pods decide by.
    pub fn for_pods(&self) -> Result<Keys, InvalidValue> {
        // A later release of the plugin may know more operations.
        let activity = |text: &str| Some(decode_operation(text).map_or(Activity::Busy, Into::into));
        Ok(Keys {
            region: self.parse(Key::Region)?,
            stamp: self.parse(Key::Stamp)?,
            fence: self.parse(Key::Fence)?,
            source: self.parse(Key::Source)?,
            is_locked: self.has(Key::Lock)?,
            is_sealed: self.has(Key::Seal)?,
            is_restored: self.has(Key::Restored)?,
            activity: self.read(Key::Operation, activity)?.unwrap_or_default(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_are_read_as_they_are_written() {
        let changes = Key::all().flat_map(|key| [Change::set(key, "b3du=="), Change::clear(key)]);
        for change in changes.chain([Change::ClearData]) {
            assert_eq!(change.to_string().parse(), Ok(change));
        }
        for text in ["secret=a", "data=a", "lock"] {
            assert!(text.parse::<Change>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_delegation_keeps_both_stored_forms() {
        for (text, skipped) in [("restore-1.4", 0), ("restore-1.4.10", 10)] {
            let delegation: Delegation = text.parse().unwrap();
            let next = delegation.next;
            assert_eq!((next.counter, next.skipped), (4, skipped));
            assert_eq!(delegation.to_string(), text);
        }
        assert_eq!("restore-1.4.10.1".parse::<Delegation>(), Err(()));
    }

    #[test]
    fn a_key_that_was_not_read_does_not_count_as_missing() {
        let others = Key::all().filter(|key| *key != Key::Lock);
        let values: Values = others.map(|key| Entry(key, String::new())).collect();
        assert_eq!(values.for_pods(), Err(InvalidValue(Key::Lock)));
    }
}
