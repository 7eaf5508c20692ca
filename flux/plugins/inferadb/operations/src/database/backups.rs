//! Backups in buckets, through a backup agent, which has the credentials.

use std::ops::RangeInclusive;
use std::time::Duration;

use inferadb_terminal::error::{Error, Result};
use serde_json::Value as Json;

use super::backup_status::name_in;
use super::client::unexpected;
use super::containers::{BACKUP_AGENT, CLUSTER_FILE, TIMELINE};
use super::timeline::{Point, Timeline, Timestamp};
use crate::fleet::Cluster;
use crate::kubernetes::Kubernetes;

/// A month of logs is over 100,000 objects, which several commands list.
const TIMEOUT: Duration = Duration::from_mins(15);

/// A bucket with backups, as one cluster reaches it.
pub(crate) struct Bucket {
    pub(crate) name: String,
    /// `blobstore://@HOST`
    endpoint: String,
    /// The parameters of the URL, except the bucket.
    parameters: Vec<String>,
}

impl Bucket {
    /// Returns the bucket with the backups of `origin`. For another region, it is the replica in
    /// the reader's cloud region.
    pub(crate) fn of(origin: &Cluster, reader: &Cluster) -> Result<Self> {
        let parts = reader
            .setting("FDB_BACKUP_URL")
            .and_then(|url| url.split_once('?'));
        let parts = parts.and_then(|(path, query)| {
            Some((
                path.rsplit_once('/')?.0,
                query,
                origin.setting("FDB_BACKUP_BUCKET")?,
            ))
        });
        let (endpoint, query, bucket) = parts.ok_or_else(|| {
            Error::new(format!("{} has no backups", origin.name))
                .next("Only staging and production back up their database.")
        })?;
        Ok(Self {
            name: if origin.name == reader.name {
                bucket.to_owned()
            } else {
                format!("{bucket}-replica")
            },
            endpoint: endpoint.to_owned(),
            parameters: query
                .split('&')
                .filter(|parameter| !parameter.starts_with("bucket="))
                .map(str::to_owned)
                .collect(),
        })
    }

    pub(crate) fn url(&self, backup: &str) -> String {
        format!(
            "{}/{backup}?bucket={}&{}",
            self.endpoint,
            self.name,
            self.parameters.join("&")
        )
    }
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
    /// Returns the first and the last time that can be restored. What a failback has saved has no
    /// times.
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

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum RestoreState {
    NotStarted,
    /// With the progress, for people.
    Running(String),
    Completed,
    Aborted,
}

/// The backup agents of a cluster.
pub(crate) struct Backups<'a>(pub(crate) &'a Kubernetes);

impl Backups<'_> {
    /// Returns the names of the backups, the oldest first.
    pub(crate) async fn names(&self, bucket: &Bucket) -> Result<Vec<String>> {
        let urls = self
            .run(&["fdbbackup", "list", "-b", &bucket.url("")])
            .await;
        let urls = urls
            .map_err(|error| error.context(format!("cannot read the bucket `{}`", bucket.name)))?;
        let mut names: Vec<String> = urls
            .lines()
            .filter_map(name_in)
            .map(str::to_owned)
            .collect();
        names.sort();
        Ok(names)
    }

    pub(crate) async fn list(&self, bucket: &Bucket) -> Result<Vec<Backup>> {
        let mut backups = Vec::new();
        for name in self.names(bucket).await? {
            backups.push(self.describe(bucket, name).await?);
        }
        Ok(backups)
    }

    pub(crate) async fn describe(&self, bucket: &Bucket, name: String) -> Result<Backup> {
        // Without `--deep`, it trusts a summary that can reach a replica before the logs do.
        let output = self
            .run(&[
                "fdbbackup",
                "describe",
                "-d",
                &bucket.url(&name),
                "--deep",
                "--json",
            ])
            .await?;
        let description: Json =
            serde_json::from_str(&output).map_err(|_| unexpected("fdbbackup describe"))?;
        let version = |key: &str| description[key]["Version"].as_i64();
        let snapshot = description["Snapshots"]
            .as_array()
            .and_then(|snapshots| snapshots.last());
        let folder = format!("--prefix=data/{name}/timeline/");
        let list = [
            "aws",
            "s3api",
            "list-objects-v2",
            "--bucket",
            &bucket.name,
            &folder,
            "--query=Contents[].Key",
            "--output=text",
        ];
        Ok(Backup {
            versions: version("MinRestorablePoint")
                .zip(version("MaxRestorablePoint"))
                .map(|(first, last)| first..=last),
            bytes: snapshot
                .and_then(|snapshot| snapshot["TotalBytes"].as_u64())
                .unwrap_or_default(),
            timeline: Timeline::parse(&self.0.exec(TIMELINE, &list, TIMEOUT).await?),
            name,
        })
    }

    /// Starts a backup that ends after one snapshot.
    pub(crate) async fn start_once(&self, tag: &str, url: &str) -> Result<()> {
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

    /// Checks that the bucket has all files for a version.
    pub(crate) async fn try_restore(&self, url: &str, version: i64) -> Result<()> {
        self.run(&[
            "fdbrestore",
            "start",
            "--dryrun",
            "-r",
            url,
            "--version",
            &version.to_string(),
        ])
        .await
        .map(drop)
    }

    /// Locks the database, which must be empty. The agents restore it, and unlock it.
    pub(crate) async fn start_restore(&self, tag: &str, url: &str, version: i64) -> Result<()> {
        self.fdbrestore(
            "start",
            tag,
            &["-r", url, "--version", &version.to_string()],
        )
        .await
        .map(drop)
    }

    pub(crate) async fn restore_state(&self, tag: &str) -> Result<RestoreState> {
        let output = self
            .run(&["fdbrestore", "status", "--dest-cluster-file", CLUSTER_FILE])
            .await?;
        let Some(line) = output
            .lines()
            .find(|line| line.starts_with(&format!("Tag: {tag} ")))
        else {
            return Ok(RestoreState::NotStarted);
        };
        let field = |name: &str| {
            line.split("  ")
                .find_map(|field| field.strip_prefix(name)?.strip_prefix(": "))
        };
        Ok(
            match field("State").ok_or_else(|| unexpected("fdbrestore status"))? {
                "completed" => RestoreState::Completed,
                "aborted" => RestoreState::Aborted,
                _ => {
                    let error = field("LastError")
                        .filter(|error| *error != "None")
                        .map(|error| format!(", last error: {error}"));
                    RestoreState::Running(format!(
                        "{} blocks{}",
                        field("Blocks").unwrap_or("0"),
                        error.unwrap_or_default()
                    ))
                }
            },
        )
    }

    /// Stops a restore, which unlocks the incomplete data.
    pub(crate) async fn abort_restore(&self, tag: &str) -> Result<()> {
        if matches!(self.restore_state(tag).await?, RestoreState::Running(_)) {
            self.fdbrestore("abort", tag, &[]).await?;
        }
        Ok(())
    }

    async fn fdbrestore(&self, action: &str, tag: &str, options: &[&str]) -> Result<String> {
        self.run(
            &[
                &[
                    "fdbrestore",
                    action,
                    "--dest-cluster-file",
                    CLUSTER_FILE,
                    "-t",
                    tag,
                ],
                options,
            ]
            .concat(),
        )
        .await
    }

    async fn run(&self, command: &[&str]) -> Result<String> {
        self.0.exec(BACKUP_AGENT, command, TIMEOUT).await
    }
}
