//! The output of `fdbdr status`.

use inferadb_recovery::{Replication, Version};

/// Reads its first line (`getStatus` in `fdbclient/DatabaseBackupAgent.actor.cpp`).
pub fn parse_replication(line: &str) -> Option<Replication> {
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
    version
        .map(|version| Replication::Switched(Version(version)))
        .or_else(|| Some(states.iter().find(|(text, _)| line.contains(text))?.1))
}
