//! The stamp that is stored with the data: which data it is, and how new.

use std::fmt;
use std::str::FromStr;

const MAX_NAME: usize = 32;

/// The name of a region. Names are ordered by their bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name([u8; MAX_NAME]);

/// A random number that a new database gets, and that all copies of its data keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Identity(pub u64);

/// A period in which one region accepts writes. If two promotions choose the same counter, the
/// region's name breaks the tie, so that one of them yields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Epoch {
    /// Zero until the first standby, promotion or restore.
    pub counter: u32,
    /// The only region that may write in this epoch.
    pub region: Name,
}

/// The identity and the epoch, written as `IDENTITY.COUNTER.REGION`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Stamp {
    /// Which data it is.
    pub identity: Identity,
    /// How new it is.
    pub epoch: Epoch,
}

/// The counter for restored data, chosen before anybody knows the counter in the backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct NextCounter {
    /// The lowest counter.
    pub counter: u32,
    /// How many counters to skip above the backup's counter.
    pub skipped: u32,
}

impl Stamp {
    /// Whether `replicate`, `failover` or `restore` has raised the counter above zero. The new
    /// database of a rebuilt region is not established.
    pub fn is_established(self) -> bool {
        self.epoch.counter > 0
    }

    /// Whether `other` is the same data in a higher epoch.
    pub fn is_older_than(self, other: Self) -> bool {
        self.identity == other.identity && self.epoch < other.epoch
    }

    /// Whether a database with this stamp must lock itself when it learns of `other`.
    pub fn yields_to(self, other: Self) -> bool {
        self.is_older_than(other) || (!self.is_established() && other.is_established())
    }

    /// Whether the key `fence` with this value keeps a database with this stamp locked.
    pub(crate) fn is_fenced_by(self, fence: Self) -> bool {
        self.identity != fence.identity || self.is_older_than(fence)
    }

    /// Returns the stamp of the same data in another epoch.
    #[must_use]
    pub fn in_epoch(self, counter: u32, region: Name) -> Self {
        let epoch = Epoch { counter, region };
        Self { epoch, ..self }
    }
}

impl FromStr for Name {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if text.is_empty() || text.len() > MAX_NAME || !text.chars().all(is_allowed) {
            return Err(format!("`{text}` is not the name of a region"));
        }
        let mut bytes = [0; MAX_NAME];
        bytes[..text.len()].copy_from_slice(text.as_bytes());
        Ok(Self(bytes))
    }
}

impl FromStr for Identity {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let identity = u64::from_str_radix(text, 16).ok().map(Self);
        identity
            .filter(|identity| identity.to_string() == text)
            .ok_or_else(|| format!("`{text}` is not an identity of 16 hexadecimal digits"))
    }
}

impl FromStr for Stamp {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let invalid = || format!("`{text}` is not a stamp");
        let (identity, epoch) = text.split_once('.').ok_or_else(invalid)?;
        let (counter, region) = epoch.split_once('.').ok_or_else(invalid)?;
        Ok(Self {
            identity: identity.parse()?,
            epoch: Epoch {
                counter: counter.parse().map_err(|_| invalid())?,
                region: region.parse()?,
            },
        })
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(String::from_utf8_lossy(&self.0).trim_end_matches('\0'))
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl fmt::Display for Epoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.counter, self.region)
    }
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.identity, self.epoch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_only_whole_stamps() {
        let text = "00000000000000ab.12.nyc1";
        assert_eq!(text.parse::<Stamp>().unwrap().to_string(), text);
        for text in [
            "",
            "ab.1.nyc1",
            "00000000000000ab.1",
            "00000000000000ab.1.",
            "00000000000000ab.-1.nyc1",
            "00000000000000ab.1.nyc1; clear a",
        ] {
            assert!(text.parse::<Stamp>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_name_fits_its_bytes() {
        let parse = |length| "a".repeat(length).parse::<Name>();
        assert!(parse(MAX_NAME).is_ok() && parse(MAX_NAME + 1).is_err());
    }
}
