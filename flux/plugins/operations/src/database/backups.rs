//! Backups in buckets, through a backup agent, which has the credentials.
//!
//! Our agent reads them there. Unlike FoundationDB, it also sees files that are
//! hidden or overwritten.

use std::ops::RangeInclusive;
use std::time::Duration;

use inferadb_agent_protocol::{Description, PROGRAM, Recovered};
use inferadb_terminal::error::Result;
use serde::de::{DeserializeOwned, IgnoredAny};

use super::bucket::Bucket;
use super::containers::{BACKUP_AGENT, CLUSTER_FILE};
use super::state::unexpected;
use super::timeline::{Point, Timeline, Timestamp};
use super::verification::Verification;
use crate::clients::kubernetes::Kubernetes;

/// A month of logs is over 100,000 objects, and a verification reads for up to ten minutes.
const TIMEOUT: Duration = Duration::from_mins(30);
/// The agent ends sooner if a transfer makes no progress.
const COPY_TIMEOUT: Duration = Duration::from_hours(24);

/// A point in a backup that can be restored.
pub(crate) struct Source {
    pub(crate) backup: String,
    pub(crate) url: String,
    pub(crate) version: i64,
    pub(crate) time: Option<Timestamp>,
    /// [`Backup::bytes`].
    pub(crate) bytes: u64,
}

/// Snapshots and the log of all commits between them.
#[derive(Debug)]
pub(crate) struct Backup {
    pub(crate) name: String,
    /// What can be restored. `None` until the first snapshot is complete.
    pub(crate) versions: Option<RangeInclusive<i64>>,
    /// The size of the keys and values in the last snapshot.
    pub(crate) bytes: u64,
    timeline: Timeline,
}

impl Backup {
    /// Returns the first and the last time that can be restored. A backup that `replicate` has
    /// saved has no timeline, and so no period.
    pub(crate) fn period(&self) -> Option<(Timestamp, Timestamp)> {
        self.period_from(0)
    }

    /// Returns the part of the period that includes a version.
    pub(crate) fn period_from(&self, version: i64) -> Option<(Timestamp, Timestamp)> {
        self.versions.as_ref().and_then(|versions| {
            self.timeline
                .period(version.max(*versions.start()), *versions.end())
        })
    }

    /// Returns the last restorable point that has no commit after a time.
    pub(crate) fn at(&self, time: Timestamp) -> Option<Point> {
        self.timeline.at(time).filter(|point| {
            self.versions
                .as_ref()
                .is_some_and(|versions| versions.contains(&point.version))
        })
    }
}

/// The backup agents of a cluster.
pub(crate) struct Backups<'a>(pub(crate) &'a Kubernetes);

impl Backups<'_> {
    /// Returns the names of the backups, the oldest first.
    pub(crate) async fn names(&self, bucket: &Bucket) -> Result<Vec<String>> {
        self.ask(&["list", &bucket.url("")], TIMEOUT)
            .await
            .map_err(|error| error.context(format!("cannot read the bucket `{}`", bucket.name())))
    }

    pub(crate) async fn list(&self, bucket: &Bucket) -> Result<Vec<Backup>> {
        let mut backups = Vec::new();
        for name in self.names(bucket).await? {
            backups.push(self.describe(bucket, name).await?);
        }
        Ok(backups)
    }

    pub(crate) async fn describe(&self, bucket: &Bucket, name: String) -> Result<Backup> {
        let description: Description = self.ask(&["describe", &bucket.url(&name)], TIMEOUT).await?;
        Ok(Backup {
            name,
            versions: description.versions.map(|(first, last)| first..=last),
            bytes: description.bytes,
            timeline: Timeline::parse(&description.timeline.join(" ")),
        })
    }

    /// Returns the point at `time`, or the latest point if that is `None`. Searches the backup
    /// named `backup`, or else the continuous backups, the newest first.
    pub(crate) async fn find(
        &self,
        bucket: &Bucket,
        backup: Option<&str>,
        time: Option<Timestamp>,
    ) -> Result<Option<Source>> {
        let mut names = self.names(bucket).await?;
        names.retain(|name| match backup {
            Some(wanted) => wanted == name,
            // A `-saved` or `-recovered` copy can have older data than its name says, and would be
            // mistaken for the newest backup.
            None => name.ends_with(|last: char| last.is_ascii_digit()),
        });
        // Describing a backup lists all its files, so older ones are only read if they are needed.
        for name in names.into_iter().rev() {
            let backup = self.describe(bucket, name).await?;
            let point = match time {
                Some(time) => backup
                    .at(time)
                    .map(|point| (point.version, Some(point.time))),
                None => backup
                    .versions
                    .as_ref()
                    .map(|versions| (*versions.end(), backup.period().map(|(_, end)| end))),
            };
            if let Some((version, time)) = point {
                return Ok(Some(Source {
                    url: bucket.url(&backup.name),
                    backup: backup.name,
                    version,
                    time,
                    bytes: backup.bytes,
                }));
            }
        }
        Ok(None)
    }

    /// Starts a backup that ends after one snapshot.
    pub(crate) async fn start_once(&self, tag: &str, url: &str) -> Result<()> {
        self.ask::<IgnoredAny>(&["note-key", url], TIMEOUT).await?;
        self.run(&[
            "fdbbackup",
            "start",
            "-C",
            CLUSTER_FILE,
            "-t",
            tag,
            "-d",
            url,
        ])
        .await
        .map(drop)
    }

    /// Reads the files for a version in the bucket. Fails if one is missing or corrupt.
    pub(crate) async fn verify(&self, url: &str, version: i64) -> Result<Verification> {
        self.ask(&["verify", url, &version.to_string()], TIMEOUT)
            .await
            .map_err(|error| error.context("cannot verify the backup"))
    }

    /// Copies the original files for a version into a new backup in the cluster's own bucket.
    /// Verifies that, and returns its URL.
    pub(crate) async fn recover(&self, url: &str, version: i64) -> Result<String> {
        self.ask(&["recover", url, &version.to_string()], COPY_TIMEOUT)
            .await
            .map(|copy: Recovered| copy.url)
            .map_err(|error| error.context("cannot copy the files of the backup"))
    }

    async fn ask<T: DeserializeOwned>(&self, arguments: &[&str], limit: Duration) -> Result<T> {
        let command = [&[PROGRAM, "backups"], arguments].concat();
        let output = self.0.exec(BACKUP_AGENT, &command, limit).await?;
        serde_json::from_str(&output).map_err(|_| unexpected("fdb-agent backups"))
    }

    async fn run(&self, command: &[&str]) -> Result<String> {
        self.0.exec(BACKUP_AGENT, command, TIMEOUT).await
    }
}
