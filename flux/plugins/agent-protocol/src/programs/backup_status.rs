//! What a database knows about a backup that it writes.

use std::time::Duration;

use serde::Deserialize;

/// A continuous backup that is further behind is broken.
pub const MAX_BACKUP_LAG: Duration = Duration::from_mins(15);

/// The backup with one tag.
pub enum BackupStatus {
    /// It was aborted, or has never started.
    Stopped,
    /// It writes a snapshot or the log.
    Running {
        /// Where it writes to.
        url: Option<String>,
        /// The seconds between two snapshots. `None` until an agent has started it.
        snapshot_interval: Option<u64>,
        /// `None` if it is not in a bucket, so that `restore` cannot read it.
        name: Option<String>,
        /// `None` until the first snapshot is complete.
        latest: Option<RestorablePoint>,
        /// The bytes of snapshots that it has written.
        written: u64,
    },
    /// A backup of one snapshot has ended.
    Completed {
        /// `None` if it is not in a bucket.
        name: Option<String>,
        /// The version that it restores.
        version: i64,
    },
}

/// The last version that a backup can restore.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct RestorablePoint {
    /// The version.
    pub version: i64,
    lag_seconds: Option<f64>,
}

impl RestorablePoint {
    /// Whether it is less than [`MAX_BACKUP_LAG`] behind.
    pub fn is_recent(&self) -> bool {
        self.lag_seconds
            .is_some_and(|lag| lag < MAX_BACKUP_LAG.as_secs_f64())
    }
}

/// `getStatusJSON` in `fdbclient/FileBackupAgent.actor.cpp`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Output {
    schema_version: String,
    #[serde(rename = "UID")]
    id: Option<String>,
    status: Option<Flags>,
    #[serde(rename = "DestinationURL")]
    url: Option<String>,
    snapshot_interval_seconds: Option<u64>,
    latest_restorable_point: Option<RestorablePoint>,
    /// Missing until an agent has started the backup.
    #[serde(default)]
    range_bytes_written: u64,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Flags {
    running: bool,
    completed: bool,
}

impl BackupStatus {
    /// Parses the output of `fdbbackup status --json`. Unknown output is `None`. If it counted as
    /// stopped, a running backup would not be aborted before a deletion.
    pub fn parse(text: &str) -> Option<Self> {
        let output: Output = serde_json::from_str(text).ok()?;
        if !output.schema_version.starts_with("1.")
            || output.id.is_some() != output.status.is_some()
        {
            return None;
        }
        let name = output.url.as_deref().and_then(name_in).map(str::to_owned);
        let latest = output.latest_restorable_point;
        Some(match (output.status, latest) {
            (Some(Flags { running: true, .. }), latest) => Self::Running {
                url: output.url,
                snapshot_interval: output.snapshot_interval_seconds,
                name,
                latest,
                written: output.range_bytes_written,
            },
            (
                Some(Flags {
                    completed: true, ..
                }),
                Some(point),
            ) => Self::Completed {
                name,
                version: point.version,
            },
            _ => Self::Stopped,
        })
    }

    /// Whether the database keeps mutations for it.
    pub fn is_running(&self) -> bool {
        matches!(self, Self::Running { .. })
    }
}

/// Returns the name of the backup at a URL.
fn name_in(url: &str) -> Option<&str> {
    url.strip_prefix("blobstore://")?
        .split('?')
        .next()?
        .rsplit('/')
        .next()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_output_is_not_a_stopped_backup() {
        assert!(BackupStatus::parse(r#"{"SchemaVersion":"1.0.0","Tag":"default"}"#).is_some());
        for text in [
            "{}",
            r#"{"SchemaVersion":"2.0.0"}"#,
            r#"{"SchemaVersion":"1.0.0","UID":"a"}"#,
            r#"{"SchemaVersion":"1.0.0","UID":"a","Status":{"IsRunning":true}}"#,
        ] {
            assert!(BackupStatus::parse(text).is_none(), "{text}");
        }
    }
}
