//! A backup as its agents wrote it. They write each snapshot, range and log file once, so its first
//! version is the right one. They overwrite only `properties`, a summary that this module ignores.
//!
//! The layout is that of apple/foundationdb 7.3.79, `fdbclient/BackupContainerFileSystem.actor.cpp`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use serde::Deserialize;

use super::logs::{Log, Logs};
use crate::bucket::{Bucket, Original};

const VERSIONS_PER_FOLDER: i64 = 100_000_000_000;
/// More than a log file spans.
const VERSIONS_PER_LOG: i64 = 1_000_000_000;
/// Each backup has an empty object here.
const INDEX: &str = "backups/";

/// Our own folders, in which the names of empty objects are the content.
#[derive(Clone, Copy)]
pub(crate) enum Folder {
    /// Which version the database had at which time, as `MILLISECONDS-VERSION`.
    Timeline,
    /// The fingerprints of the master keys.
    MasterKey,
}

impl Folder {
    pub(super) fn path(self) -> &'static str {
        match self {
            Self::Timeline => "timeline/",
            Self::MasterKey => "master-key/",
        }
    }
}

/// The last range of versions that can be restored.
#[derive(Clone, Copy)]
pub(crate) struct Restorable {
    pub(crate) first: i64,
    pub(crate) last: i64,
    /// `None` if the backup is one snapshot of one version.
    pub(super) log: Option<Log>,
    /// The size of the keys and values in its last snapshot.
    pub(crate) bytes: u64,
}

struct Snapshot {
    file: Original,
    begin: i64,
    end: i64,
    bytes: u64,
}

impl Snapshot {
    /// Reads `snapshot,BEGIN,END,BYTES`.
    fn of(file: Original) -> Option<Self> {
        let fields: Vec<&str> = file.key.rsplit('/').next()?.split(',').collect();
        let ["snapshot", begin, end, bytes] = fields[..] else {
            return None;
        };
        Some(Self {
            begin: begin.parse().ok()?,
            end: end.parse().ok()?,
            bytes: bytes.parse().ok()?,
            file,
        })
    }
}

/// Returns the names of the backups in a bucket, the oldest first.
pub(crate) async fn names(bucket: &Bucket<'_>) -> Result<Vec<String>> {
    Ok(plain_names(&bucket.originals(INDEX).await?, INDEX))
}

fn plain_names(files: &[Original], prefix: &str) -> Vec<String> {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || it == '-' || it == '_';
    let names = files
        .iter()
        .filter_map(|file| file.key.strip_prefix(prefix));
    let names = names.filter(|name| !name.is_empty() && name.chars().all(is_plain));
    names.map(str::to_owned).collect()
}

pub(crate) struct Backup<'a> {
    pub(crate) bucket: &'a Bucket<'a>,
    pub(super) name: &'a str,
    /// Files from this time on are ignored.
    pub(crate) written_before: Option<Duration>,
}

impl<'a> Backup<'a> {
    pub(crate) fn new(bucket: &'a Bucket<'a>, name: &'a str) -> Self {
        Self {
            bucket,
            name,
            written_before: None,
        }
    }

    pub(crate) fn url(&self) -> String {
        self.bucket.url.with_name(self.name).to_string()
    }

    /// Returns the key of a path in the backup.
    pub(super) fn key(&self, path: &str) -> String {
        format!("data/{}/{path}", self.name)
    }

    pub(super) fn path<'f>(&self, file: &'f Original) -> &'f str {
        file.key.trim_prefix(&self.key(""))
    }

    pub(super) fn index_key(&self) -> String {
        format!("{INDEX}{}", self.name)
    }

    pub(super) async fn index(&self) -> Result<Option<Original>> {
        let key = self.index_key();
        let files = self.bucket.originals(&key).await?;
        Ok(files.into_iter().find(|file| file.key == key))
    }

    pub(crate) async fn exists(&self) -> Result<bool> {
        Ok(self.index().await?.is_some() || self.has_files("").await?)
    }

    pub(super) async fn has_files(&self, folder: &str) -> Result<bool> {
        let mut has_files = false;
        self.visit(folder, |_| has_files = true).await?;
        Ok(has_files)
    }

    pub(crate) async fn notes(&self, folder: Folder) -> Result<Vec<String>> {
        let files = self.files(folder.path()).await?;
        Ok(plain_names(&files, &self.key(folder.path())))
    }

    pub(crate) async fn note(&self, folder: Folder, name: &str) -> Result<()> {
        let key = self.key(folder.path()) + name;
        self.bucket.upload(&key, None).await
    }

    pub(crate) async fn restorable(&self) -> Result<Option<Restorable>> {
        let mut logs = Logs::default();
        self.visit("logs/", |file| {
            if let Some(log) = Log::of(&file) {
                logs.add(log);
            }
        })
        .await?;
        let mut range: Option<Restorable> = None;
        for Snapshot {
            begin, end, bytes, ..
        } in self.snapshots().await?
        {
            let log = logs.covering(begin, end);
            if log.is_some() || begin == end {
                let last = log.map_or(end, |log| log.end - 1);
                let first = range
                    .filter(|it| it.last == last)
                    .map_or(end, |it| it.first);
                range = Some(Restorable {
                    first,
                    last,
                    log,
                    bytes,
                });
            }
        }
        Ok(range)
    }

    /// Returns the files of the newest complete snapshot before a version, and the logs from its
    /// start to that version.
    pub(super) async fn files_for(&self, version: i64) -> Result<Vec<Original>> {
        let mut problem = None;
        let snapshots = self.snapshots().await?.into_iter().rev();
        for snapshot in snapshots.filter(|snapshot| snapshot.end <= version) {
            let Some(mut files) = self.ranges(&snapshot).await? else {
                problem = Some("files of its snapshot are missing");
                continue;
            };
            let logs = self
                .logs_between(snapshot.begin, version, &mut files)
                .await?;
            if snapshot.begin != version && logs.covering(snapshot.begin, version).is_none() {
                problem = problem.or(Some("log files are missing"));
                break;
            }
            files.push(snapshot.file);
            return Ok(files);
        }
        bail!(
            "the backup {} in {} cannot restore version {version}: {}",
            self.name,
            self.bucket.url.bucket,
            problem.unwrap_or("it has no earlier snapshot")
        )
    }

    /// Returns the files that a snapshot lists, or `None` if one is missing.
    async fn ranges(&self, snapshot: &Snapshot) -> Result<Option<Vec<Original>>> {
        #[derive(Deserialize)]
        struct Manifest {
            files: Vec<String>,
        }
        let manifest = serde_json::from_str(&self.bucket.text(&snapshot.file).await?).ok();
        let Manifest { files: paths } = manifest
            .filter(|it: &Manifest| !it.files.is_empty())
            .with_context(|| format!("{} is corrupt", snapshot.file.key))?;
        let folders = paths.iter().filter_map(|path| {
            let (folder, _) = path.strip_prefix("kvranges/")?.split_once('/')?;
            Some(format!("kvranges/{folder}/"))
        });
        let mut files = BTreeMap::new();
        for folder in folders.collect::<BTreeSet<_>>() {
            self.visit(&folder, |file| drop(files.insert(file.key.clone(), file)))
                .await?;
        }
        Ok(paths
            .iter()
            .map(|path| files.get(&self.key(path)).cloned())
            .collect())
    }

    /// Adds the log files of some versions to `files`. It lists only their folders.
    async fn logs_between(&self, first: i64, last: i64, files: &mut Vec<Original>) -> Result<Logs> {
        let mut logs = Logs::default();
        let earliest = first.saturating_sub(VERSIONS_PER_LOG).max(0);
        for number in earliest / VERSIONS_PER_FOLDER..=last / VERSIONS_PER_FOLDER {
            let folder = format!("logs/{:04}/{:04}/", number / 10_000, number % 10_000);
            self.visit(&folder, |file| {
                if let Some(log) = Log::of(&file).filter(|it| it.end > first && it.begin <= last) {
                    logs.add(log);
                    files.push(file);
                }
            })
            .await?;
        }
        Ok(logs)
    }

    /// Returns them by their last versions.
    async fn snapshots(&self) -> Result<Vec<Snapshot>> {
        let files = self.files("snapshots/").await?.into_iter();
        let mut snapshots: Vec<Snapshot> = files.filter_map(Snapshot::of).collect();
        snapshots.sort_by_key(|snapshot| snapshot.end);
        Ok(snapshots)
    }

    pub(super) async fn files(&self, folder: &str) -> Result<Vec<Original>> {
        let mut files = self.bucket.originals(&self.key(folder)).await?;
        files.retain(|file| self.includes(file));
        Ok(files)
    }

    async fn visit(&self, folder: &str, mut visit: impl FnMut(Original)) -> Result<()> {
        self.bucket
            .visit(&self.key(folder), |file| {
                if self.includes(&file) {
                    visit(file);
                }
            })
            .await
    }

    fn includes(&self, file: &Original) -> bool {
        self.written_before.is_none_or(|limit| file.written < limit)
    }
}
