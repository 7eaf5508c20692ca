//! The only way in which commands change the files of a repository: all of them, or none.
//!
//! [`change`] refuses what is not the command's to write. `lock` keeps other commands out,
//! `transaction` survives a full disk, and `guard` a kill.

mod guard;
mod lock;
mod transaction;

use std::path::Path;
use std::process::Stdio;

use inferadb_fleet::repository::git::git;
use inferadb_fleet::repository::tree::path_on_disk;

use crate::error::{EnvironmentError, Result};
use crate::generated_file::GeneratedFile;
use crate::starter_files;
use guard::Guard;
pub use lock::WriteLock;

const BYTE_ORDER_MARK: &str = "\u{feff}";

/// A program that writes files calls this first. If another command has started the program to
/// guard its changes, this does that work, and the program ends with the result.
pub fn guard_writes() -> Option<Result<()>> {
    Guard::abandoned_repository().map(|root| WriteLock::take(root).map(drop))
}

impl GeneratedFile {
    /// Writes the file into any copy of the repository, whatever that copy has at its path.
    pub fn write(&self, root: &Path) -> Result<()> {
        let file = Self {
            stale_line: Some(1),
            is_new: false,
            ..self.clone()
        };
        Self::write_all(root, [file]).map(drop)
    }

    /// Writes all files that differ, or none. Returns their paths.
    pub fn write_all(root: &Path, files: impl IntoIterator<Item = Self>) -> Result<Vec<String>> {
        change(root, files.into_iter().collect(), Vec::new())
    }
}

/// Writes the files that differ, and deletes others. Returns the paths of both. The first file is
/// replaced last, so it is never ahead of the files that follow from it.
pub(crate) fn change(
    root: &Path,
    mut files: Vec<GeneratedFile>,
    deleted: Vec<String>,
) -> Result<Vec<String>> {
    files.retain(|file| file.stale_line.is_some());
    if files.is_empty() && deleted.is_empty() {
        return Ok(Vec::new());
    }
    let lock = WriteLock::take(root)?;
    check_new_files(root, &files)?;
    let mut contents = Vec::new();
    for file in files.iter().rev() {
        // An editor that has written the mark needs it to recognize UTF-8.
        let old = std::fs::read(path_on_disk(root, &file.path)?).unwrap_or_default();
        let mut content = file.content.clone();
        if old.starts_with(BYTE_ORDER_MARK.as_bytes()) {
            content.insert_str(0, BYTE_ORDER_MARK);
        }
        contents.push((file.path.clone(), Some(content)));
    }
    let deletions = deleted.iter().map(|path| (path.clone(), None));
    lock.write(deletions.chain(contents).collect())?;
    let written = files.into_iter().map(|file| file.path);
    Ok(written.chain(deleted).collect())
}

/// Git does not list a file that it ignores. So such a file can exist although it seems to be new,
/// and Git could not restore it. If it does not exist, it would never reach Flux.
fn check_new_files(root: &Path, files: &[GeneratedFile]) -> Result<()> {
    let new = files.iter().filter(|file| file.is_new);
    let mut paths = Vec::new();
    for file in new.clone() {
        path_on_disk(root, &file.path)?;
        let path = file.path.as_str();
        let is_exempt = starter_files::is_shared(path) || starter_files::unhides(files, path);
        paths.extend((!is_exempt).then_some(path));
    }
    if let Some((pattern, path)) = first_ignored(root, &paths) {
        return Err(EnvironmentError::Usage(format!(
            "Git ignores `{path}` because of `{pattern}`, so the file would never be committed. No \
             file was changed. Change that pattern, for example to one that starts with `/`."
        )));
    }
    match new.into_iter().find(|file| root.join(&file.path).exists()) {
        Some(GeneratedFile { path, .. }) => Err(EnvironmentError::Usage(format!(
            "`{path}` exists, but Git does not list it as a file. No file was changed. Move or \
             delete it."
        ))),
        None => Ok(()),
    }
}

/// Returns a pattern as `FILE:LINE:PATTERN`, and the path that it makes Git ignore.
fn first_ignored(root: &Path, paths: &[&str]) -> Option<(String, String)> {
    if paths.is_empty() {
        return None;
    }
    let arguments = [&["check-ignore", "--verbose", "--"], paths].concat();
    // The command fails if no pattern matches, and outside of a repository.
    let output = git(root, &arguments, Stdio::null()).ok()?;
    let output = String::from_utf8_lossy(&output);
    let mut matches = output.lines().filter_map(|line| line.rsplit_once('\t'));
    let (pattern, path) = matches.find(|(pattern, _)| !pattern.contains(":!"))?;
    Some((pattern.to_owned(), path.to_owned()))
}
