//! Lists and copies folders.

use std::fs;
use std::path::{Path, PathBuf};

use crate::schemas;

/// A file `GROUP/NAME.EXTENSION` among the schemas of other projects.
pub struct SchemaFile {
    /// The API group, such as `cert-manager.io`.
    pub group: String,
    /// The name of the file without its extension.
    pub name: String,
    /// Where the file is.
    pub path: PathBuf,
}

impl SchemaFile {
    /// Returns the content.
    pub fn read(&self) -> String {
        fs::read_to_string(&self.path).unwrap()
    }
}

/// Lists the folder `k8s` or `crd-manifests` of [`schemas`], sorted by path.
pub fn schema_files(folder: &str) -> Vec<SchemaFile> {
    let mut all = Vec::new();
    let mut groups = entries(&schemas().join(folder));
    groups.retain(|group| group.is_dir());
    for group in groups {
        all.extend(entries(&group).into_iter().map(|path| SchemaFile {
            group: name(&group),
            name: path.file_stem().unwrap().display().to_string(),
            path,
        }));
    }
    all
}

/// Returns the files and folders directly in a folder, sorted.
pub fn entries(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder)
        .unwrap_or_else(|error| panic!("cannot list {}: {error}", folder.display()));
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

/// Returns the names of the files and folders directly in a folder, sorted.
pub fn names(folder: &Path) -> Vec<String> {
    entries(folder).iter().map(|path| name(path)).collect()
}

/// Returns the files in a folder and in all folders below it, sorted. For a file, returns itself.
pub fn files_below(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        return vec![path.to_owned()];
    }
    let entries = entries(path);
    entries.iter().flat_map(|path| files_below(path)).collect()
}

/// Copies everything in `from` into `to`, and creates `to` if it is missing.
pub fn copy(from: &Path, to: &Path) {
    copy_except(from, to, |_| false);
}

/// Like [`copy`], but skips the files and folders whose name is excluded, at any depth.
pub fn copy_except(from: &Path, to: &Path, is_excluded: fn(&str) -> bool) {
    fs::create_dir_all(to).unwrap();
    for name in names(from).iter().filter(|name| !is_excluded(name)) {
        let (source, target) = (from.join(name), to.join(name));
        if source.is_dir() {
            copy_except(&source, &target, is_excluded);
        } else {
            fs::copy(source, target).unwrap();
        }
    }
}

fn name(path: &Path) -> String {
    path.file_name().unwrap().display().to_string()
}
