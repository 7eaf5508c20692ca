//! FoundationDB, through its programs and our agent in the pods of `flux/database`.
//!
//! `client` reads one database, and `guard` changes it. `link` is the replication between two, and
//! `backups` has the buckets. `health` also works without the permission to run
//! programs. Failover and restore are in `procedures`.

mod backups;
mod bucket;
mod client;
pub(crate) mod containers;
mod guard;
mod health;
pub(crate) mod hold;
mod link;
#[cfg(test)]
mod recordings;
mod state;
mod storage;
#[cfg(test)]
mod stored;
mod stored_values;
mod timeline;
mod verification;

pub(crate) use backups::{Backup, Backups};
pub(crate) use bucket::Bucket;
pub(crate) use client::Database;
pub(crate) use guard::{Changes, Guard};
pub(crate) use health::{read_health, withheld_advice};
pub(crate) use inferadb_agent_protocol::{BackupStatus, HealthReport, Key, MAX_BACKUP_LAG};
pub(crate) use link::Link;
pub(crate) use state::State;
pub(crate) use stored_values::{Details, Holder, Outcome, RestorePoint};
pub(crate) use timeline::Timestamp;
