//! FoundationDB, through its own programs in the pods of `flux/database`.
//!
//! `client` reads and changes one database, `link` the replication between two, and `backups` the
//! buckets. `sample` only reads a log, and so needs no permission to run programs. The procedures
//! are in `recovery`.

mod backup_status;
mod backups;
mod bucket;
mod client;
pub(crate) mod containers;
mod link;
mod sample;
mod state;
mod timeline;
mod verification;

pub(crate) use backup_status::{BackupStatus, MAX_BACKUP_LAG};
pub(crate) use backups::{Backup, Backups, RestoreState};
pub(crate) use bucket::Bucket;
pub(crate) use client::Database;
pub(crate) use link::Link;
pub(crate) use sample::Sample;
pub(crate) use state::{
    FailbackStage, Operation, Replication, RestoreProgress, RestoreStage, State,
};
pub(crate) use timeline::Timestamp;
