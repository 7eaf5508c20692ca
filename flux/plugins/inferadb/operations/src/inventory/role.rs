//! The setting `DATABASE_ROLE`.

use std::fmt;
use std::str::FromStr;

use inferadb_terminal::error::Error;
use serde::Serialize;

/// What a cluster's database is for. There is no default: a typo must not make a region active.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// It accepts writes.
    Active,
    /// It is a locked copy.
    Standby,
}

impl FromStr for Role {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        match text {
            "active" => Ok(Self::Active),
            "standby" => Ok(Self::Standby),
            _ => Err(Error::new(format!(
                "`DATABASE_ROLE` is `{text}`, not `active` or `standby`"
            ))
            .next("Restore its last valid value from Git's history.")),
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Active => "active",
            Self::Standby => "standby",
        })
    }
}
