//! The output of FoundationDB's programs. What is not understood is `None`.

mod backup_status;
mod replication;
mod restore_status;

pub use backup_status::{BackupStatus, MAX_BACKUP_LAG, RestorablePoint};
pub use replication::parse_replication;
pub use restore_status::RestoreStatus;
