//! What a database knows about a backup that it writes.

use std::time::Duration;

use serde_json::Value as Json;

/// A continuous backup that is further behind is broken.
pub(crate) const MAX_BACKUP_LAG: Duration = Duration::from_mins(15);

pub(crate) enum BackupStatus {
    /// It was aborted, or has never started.
    Stopped,
    Running {
        /// `None` if it is not in a bucket, so that `restore` cannot read it.
        name: Option<String>,
        /// `None` until the first snapshot is complete.
        latest: Option<RestorablePoint>,
    },
    /// A backup of one snapshot has ended.
    Completed { name: Option<String>, version: i64 },
}

pub(crate) struct RestorablePoint {
    pub(crate) version: i64,
    pub(crate) lag: Duration,
}

impl BackupStatus {
    /// Parses the output of `fdbbackup status --json`.
    pub(super) fn parse(output: &str) -> Option<Self> {
        let status: Json = serde_json::from_str(output).ok()?;
        let name = status["DestinationURL"]
            .as_str()
            .and_then(name_in)
            .map(str::to_owned);
        let point = &status["LatestRestorablePoint"];
        let lag = point["LagSeconds"]
            .as_f64()
            .and_then(|lag| Duration::try_from_secs_f64(lag.max(0.0)).ok());
        Some(match point["Version"].as_i64() {
            Some(version) if status["Status"]["Completed"] == true => {
                Self::Completed { name, version }
            }
            version if status["Status"]["Running"] == true => Self::Running {
                name,
                latest: version
                    .zip(lag)
                    .map(|(version, lag)| RestorablePoint { version, lag }),
            },
            _ => Self::Stopped,
        })
    }

    pub(crate) fn is_running(&self) -> bool {
        matches!(self, Self::Running { .. })
    }
}

/// Returns the name of the backup at a URL.
pub(super) fn name_in(url: &str) -> Option<&str> {
    url.strip_prefix("blobstore://")?
        .split('?')
        .next()?
        .rsplit('/')
        .next()
}
