//! What the Flux plugin and the database's agent share.
//!
//! The plugin runs a [`Request`] in a pod, and reads one of the `answers`. `keys` has what both
//! store in a database. `programs` reads the output of FoundationDB's own programs.

mod answers;
mod encoding;
mod health;
pub mod hold;
mod keys;
mod programs;
mod request;

pub use answers::{Description, Recovered, State, Verification};
pub use encoding::{decode, decode_operation, encode, encode_operation};
pub use health::{HealthReport, Withheld};
pub use keys::{Change, Delegation, Entry, FORMAT, InvalidValue, Key, Values};
pub use programs::{
    BackupStatus, MAX_BACKUP_LAG, RestorablePoint, RestoreStatus, parse_replication,
};
pub use request::{BackupRequest, HAS_CHANGED, PROGRAM, Request, Step};
