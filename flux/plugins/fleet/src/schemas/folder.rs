//! The folder of schemas.
//!
//! | path | content |
//! | --- | --- |
//! | `pinned/KEY/`, `pinned/KEY.tgz` | the schemas and the chart of a pin. The folder appears last, and complete |
//! | `pinned/KEY.rendered/REPOSITORY/` | the definitions in its templates. Values can put anything there, so fleets do not share them |
//! | `pinned/KEY.rendered/RELEASES/` | the same by the hash of a cluster's releases, for other checkouts with equal releases |
//! | `pinned/KEY.selected` | what a range or a tag has selected in the last download |
//! | `k8s/`, `crd-manifests/` | the schemas of the last fleet without their versions, for other tools |
//!
//! A folder without `pinned` is maintained by hand. All clusters then use its `k8s`, `crds`,
//! `crd-manifests` and `charts`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use inferadb_terminal::process::path_from_env;
use sha2::{Digest as _, Sha256};

use super::pins::{Origin, Pin};
use crate::builder::Cluster;
use crate::error::{Error, Result};
use crate::runtime::cache::Cache;

/// Contents by their [`relative_path`].
pub(crate) type Files = BTreeMap<String, Vec<u8>>;

const PINNED: &str = "pinned";
const BUILT_IN: &str = "k8s";
const DEFINITIONS: &str = "crd-manifests";

#[derive(Clone)]
pub(crate) struct SchemaFolder {
    pub(crate) path: PathBuf,
    /// The hash of the path of the repository that uses it.
    repository: String,
}

/// The folders with the schemas of a cluster.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Locations {
    pub(crate) json_schemas: Vec<PathBuf>,
    pub(crate) crds: Vec<PathBuf>,
}

impl SchemaFolder {
    pub(crate) fn new(path: PathBuf, repository: &Path) -> Self {
        SchemaFolder {
            path,
            repository: hex::encode(
                &Sha256::digest(repository.as_os_str().as_encoded_bytes())[..16],
            ),
        }
    }

    /// Returns `$INFERADB_SCHEMA_DIR`, or `schemas` in the user's cache. The folder may not exist.
    pub(crate) fn of_user(repository: &Path) -> Option<Self> {
        let path = path_from_env("INFERADB_SCHEMA_DIR")
            .or_else(|| Some(Cache::of_user().folder()?.join("schemas")))?;
        Some(SchemaFolder::new(path, repository))
    }

    /// Whether `flux inferadb schemas` has written to the folder.
    pub(crate) fn is_downloaded(&self) -> bool {
        self.path.join(PINNED).is_dir()
    }

    pub(crate) fn has(&self, pin: &Pin) -> bool {
        let rendered = self.rendered_of(pin);
        self.schemas_of(pin).is_dir()
            && (rendered.is_dir() || !rendered.parent().is_some_and(Path::is_dir))
    }

    /// Whether the schemas of a pin are complete for a cluster, whichever checkout downloaded them.
    pub(crate) fn serves(&self, cluster: &Cluster, pin: &Pin) -> bool {
        self.has(pin)
            || (self.schemas_of(pin).is_dir()
                && self
                    .shared_of(cluster, pin)
                    .is_some_and(|path| path.is_dir()))
    }

    pub(crate) fn charts(&self) -> PathBuf {
        self.path.join("charts")
    }

    /// Returns the existing folders for a cluster with these pins. Schemas of other versions are
    /// never used.
    pub(crate) fn locations(&self, cluster: Option<&Cluster>, pins: &BTreeSet<Pin>) -> Locations {
        let mut locations = Locations::default();
        if self.is_downloaded() {
            for pin in pins {
                let folders = if is_built_in(pin) {
                    &mut locations.json_schemas
                } else {
                    &mut locations.crds
                };
                // A checkout's own definitions stay in use while its values are edited.
                if !self.has(pin) {
                    folders.extend(cluster.and_then(|cluster| self.shared_of(cluster, pin)));
                }
                folders.extend([self.rendered_of(pin), self.schemas_of(pin)]);
            }
        } else {
            locations.json_schemas = vec![self.path.join(BUILT_IN), self.path.join("crds")];
            locations.crds = vec![self.path.join(DEFINITIONS)];
        }
        locations.json_schemas.retain(|folder| folder.is_dir());
        locations.crds.retain(|folder| folder.is_dir());
        locations
    }

    /// Fails if writing could replace somebody's files.
    pub(crate) fn check_writable(&self) -> Result<()> {
        if self.is_downloaded()
            || fs::read_dir(&self.path)
                .into_iter()
                .flatten()
                .next()
                .is_none()
        {
            return Ok(());
        }
        Err(Error::Usage(format!(
            "`{}` contains files that `flux inferadb schemas` did not write. Choose an empty \
             folder with `--dir` or INFERADB_SCHEMA_DIR.",
            self.path.display()
        )))
    }

    /// Returns the archive of a chart, if it was downloaded before.
    pub(crate) fn archive(&self, pin: &Pin) -> Option<Vec<u8>> {
        fs::read(self.archive_of(pin)).ok()
    }

    pub(crate) fn put_archive(&self, pin: &Pin, archive: &[u8]) -> Result<()> {
        write(&self.archive_of(pin), archive)
    }

    /// Stores the schemas of a pin that no fleet can influence.
    pub(crate) fn put(&self, pin: &Pin, files: &Files) -> Result<()> {
        let target = self.schemas_of(pin);
        if !target.is_dir() {
            let staged = self.stage(files)?;
            // Another process may be faster.
            match fs::rename(staged.path(), &target) {
                Err(source) if !target.is_dir() => {
                    return Err(Error::Write {
                        path: target,
                        source,
                    });
                }
                _ => {}
            }
        }
        files
            .iter()
            .try_for_each(|(path, content)| write(&target.join(path), content))
    }

    /// Stores the definitions that the releases of this repository render. Those of earlier runs
    /// stay if `is_partial`.
    pub(crate) fn put_rendered(&self, pin: &Pin, files: Files, is_partial: bool) -> Result<()> {
        let target = self.rendered_of(pin);
        let mut all = if is_partial {
            read(&target).unwrap_or_default()
        } else {
            Files::new()
        };
        all.extend(files);
        self.replace(target, &all)
    }

    /// Stores the definitions that a cluster renders, for any checkout with equal releases.
    pub(crate) fn put_shared(&self, cluster: &Cluster, pin: &Pin, files: &Files) -> Result<()> {
        self.shared_of(cluster, pin)
            .map_or(Ok(()), |target| self.replace(target, files))
    }

    /// Replaces `k8s` and `crd-manifests` by the schemas of these pins. The first pin that has a
    /// kind provides it.
    pub(crate) fn export(&self, pins: &BTreeSet<Pin>) -> Result<()> {
        for (name, built_in) in [(BUILT_IN, true), (DEFINITIONS, false)] {
            let mut files = Files::new();
            for pin in pins.iter().rev().filter(|pin| is_built_in(pin) == built_in) {
                files.extend(read(&self.schemas_of(pin))?);
                files.extend(read(&self.rendered_of(pin)).unwrap_or_default());
            }
            self.replace(self.path.join(name), &files)?;
        }
        Ok(())
    }

    fn replace(&self, target: PathBuf, files: &Files) -> Result<()> {
        if read(&target).is_ok_and(|existing| existing == *files) {
            return Ok(());
        }
        let staged = self.stage(files)?;
        let previous = self.stage(&Files::new())?;
        let _ = fs::rename(&target, previous.path());
        let moved = target
            .parent()
            .map_or(Ok(()), fs::create_dir_all)
            .and_then(|()| fs::rename(staged.path(), &target));
        moved.map_err(|source| Error::Write {
            path: target,
            source,
        })
    }

    /// Writes files to a temporary folder on the same file system.
    fn stage(&self, files: &Files) -> Result<tempfile::TempDir> {
        let parent = self.path.join(PINNED);
        let staged = fs::create_dir_all(&parent).and_then(|()| tempfile::tempdir_in(&parent));
        let staged = staged.map_err(|source| Error::Write {
            path: parent,
            source,
        })?;
        files
            .iter()
            .try_for_each(|(path, content)| write(&staged.path().join(path), content))?;
        Ok(staged)
    }

    /// Records what a pin selects. One that moves then stands for that pin.
    pub(crate) fn put_selected(&self, pin: &Pin, selected: &str) -> Result<()> {
        write(&self.selected_of(pin), selected.as_bytes())
    }

    /// Returns the digest of the manifest that the last download of an OCI chart has found.
    pub(crate) fn digest_of(&self, pin: &Pin) -> Option<String> {
        let selected = fs::read_to_string(self.selected_of(pin)).ok()?;
        Some(selected.split_once('@')?.1.to_owned())
    }

    /// Returns the paths that a cleanup of the cache must keep for a pin.
    pub(crate) fn paths(&self, pin: &Pin) -> [PathBuf; 3] {
        [
            self.schemas_of(pin),
            self.archive_of(pin),
            self.selected_of(pin),
        ]
    }

    fn key(&self, pin: &Pin) -> String {
        let selected = pin
            .is_moving()
            .then(|| fs::read_to_string(self.selected_of(pin)));
        match selected {
            Some(Ok(selected)) => pin.selecting(&selected).key(),
            _ => pin.key(),
        }
    }

    fn selected_of(&self, pin: &Pin) -> PathBuf {
        self.path
            .join(PINNED)
            .join(format!("{}.selected", pin.key()))
    }

    fn schemas_of(&self, pin: &Pin) -> PathBuf {
        self.path.join(PINNED).join(self.key(pin))
    }

    fn rendered_of(&self, pin: &Pin) -> PathBuf {
        self.path
            .join(PINNED)
            .join(format!("{}.rendered", self.key(pin)))
            .join(&self.repository)
    }

    fn shared_of(&self, cluster: &Cluster, pin: &Pin) -> Option<PathBuf> {
        let releases = hex::encode(Sha256::digest(pin.release_inputs(cluster)?));
        Some(self.rendered_of(pin).with_file_name(releases))
    }

    pub(crate) fn archive_of(&self, pin: &Pin) -> PathBuf {
        self.path
            .join(PINNED)
            .join(format!("{}.tgz", self.key(pin)))
    }
}

fn is_built_in(pin: &Pin) -> bool {
    matches!(pin.origin, Origin::OpenApi(_))
}

/// Returns `GROUP/FILE`, or nothing if a downloaded name could lead to another folder.
pub(super) fn relative_path(group: &str, file: &str) -> Option<String> {
    let is_name = |name: &str| {
        let is_valid = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_');
        name.starts_with(|c: char| c.is_ascii_alphanumeric()) && name.chars().all(is_valid)
    };
    (is_name(group) && is_name(file)).then(|| format!("{group}/{file}"))
}

fn read(folder: &Path) -> Result<Files> {
    let read = || -> std::io::Result<Files> {
        let mut files = Files::new();
        for group in fs::read_dir(folder)? {
            let group = group?;
            for file in fs::read_dir(group.path())? {
                let file = file?;
                let path = relative_path(
                    &group.file_name().to_string_lossy(),
                    &file.file_name().to_string_lossy(),
                );
                if let Some(path) = path {
                    files.insert(path, fs::read(file.path())?);
                }
            }
        }
        Ok(files)
    };
    read().map_err(|source| Error::Read {
        path: folder.to_owned(),
        source,
    })
}

/// Writes a file atomically, unless it already has this content.
fn write(path: &Path, content: &[u8]) -> Result<()> {
    if fs::read(path).is_ok_and(|existing| existing == content) {
        return Ok(());
    }
    let write = || -> std::io::Result<()> {
        let folder = path.parent().unwrap_or(Path::new("."));
        fs::create_dir_all(folder)?;
        user_files::replace(path, content, user_files::Content::Cached)
    };
    write().map_err(|source| Error::Write {
        path: path.to_owned(),
        source,
    })
}
