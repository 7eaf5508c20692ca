//! What the agent prints, as JSON.

use serde::{Deserialize, Serialize};

use crate::keys::Values;

/// The answer to `state`.
#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct State {
    /// The format of the keys or of the agent, whichever is newer. An agent that predates the key
    /// `format` leaves it out. It is not among `keys`, where earlier plugins refuse an unknown name.
    pub format: Option<u32>,
    /// The keys at `version`.
    pub keys: Values,
    /// The version of the read.
    pub version: u64,
    /// The pod's time, in milliseconds since 1970.
    pub time: i64,
    /// Whether clients have stored no key.
    pub is_empty: bool,
    /// How many milliseconds ago its copy was last current, if it can measure that.
    pub age: Option<u64>,
    /// The ID of the last replication into it, in hexadecimal.
    pub replication_id: Option<String>,
    /// An ID for each backup and standby for which it keeps mutations. That of a standby ends with
    /// the standby's `replication_id`.
    pub copies: Vec<String>,
    /// The first line of `fdbdr status`.
    pub replication: String,
}

/// The answer to `backups describe`.
#[derive(Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct Description {
    /// The first and the last version that can be restored. `None` until a snapshot is complete.
    pub versions: Option<(i64, i64)>,
    /// The size of the keys and values in the last snapshot.
    pub bytes: u64,
    /// Points of the form `MILLISECONDS-VERSION`.
    pub timeline: Vec<String>,
}

/// The answer to `backups verify`. All files for the version exist, and those that were read are
/// well-formed.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Verification {
    /// The number of files.
    pub files: usize,
    /// Their size.
    pub bytes: u64,
    /// The number of files that were decoded.
    pub read_files: usize,
    /// Their size.
    pub read_bytes: u64,
    /// Why FoundationDB cannot restore from the files where they are. It can be null, but not
    /// missing.
    #[serde(deserialize_with = "Option::deserialize")]
    pub obstacle: Option<String>,
    /// The fingerprints of the master keys that the cluster had while it wrote the backup.
    pub master_keys: Vec<String>,
    /// The fingerprint of the key that the reading cluster has now.
    pub cluster_key: Option<String>,
}

/// The answer to `backups recover`.
#[derive(Debug, Deserialize, Serialize)]
pub struct Recovered {
    /// The new backup.
    pub url: String,
}
