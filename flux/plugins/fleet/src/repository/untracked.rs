//! Keeps ignored files of a checkout away from a branch that changes `.gitignore`. They are often
//! credentials.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Stdio;

use inferadb_terminal::process::Scratch;

use super::git::{enclosing_repository, git, is_valid_path, read_files, records};
use super::tree::{is_within, parent_of};
use crate::error::Result;

const IGNORE_FILE: &str = ".gitignore";

/// Returns the untracked files below a folder that the checkout does not ignore, but one of the
/// `revisions` does. Revisions that do not exist have no rules.
pub(crate) fn ignored_by(folder: &Path, revisions: &[&str]) -> Result<BTreeSet<String>> {
    let Some(root) = enclosing_repository(folder) else {
        return Ok(BTreeSet::new());
    };
    let commit = |revision: &&str| {
        let commit = format!("{revision}^{{commit}}");
        let arguments = ["rev-parse", "--verify", "--end-of-options", &commit];
        let commit = git(root, &arguments, Stdio::null()).ok()?;
        Some(String::from_utf8_lossy(&commit).trim_end().to_owned())
    };
    let commits: BTreeSet<String> = revisions.iter().filter_map(commit).collect();
    if commits.is_empty() {
        return Ok(BTreeSet::new());
    }
    let mut files = untracked(root, root)?;
    files.retain(|file| is_valid_path(file) && !is_ignore_file(file));
    let mut ignored = BTreeSet::new();
    for commit in commits.iter().filter(|_| !files.is_empty()) {
        // Git applies the rules itself, to empty files of the same names.
        let scratch = Scratch::new()?;
        for file in &files {
            scratch.write(file, b"")?;
        }
        let applies = |path: &str| {
            let contains = |file: &String| is_within(parent_of(file), parent_of(path));
            is_ignore_file(path) && files.iter().any(contains)
        };
        for (path, rules) in read_files(root, commit, "", applies)?.files {
            scratch.write(&path, &rules)?;
        }
        ignored.extend(files.difference(&untracked(root, scratch.path())?).cloned());
    }
    let relative =
        |file: &String| Some(root.join(file).strip_prefix(folder).ok()?.to_str()?.into());
    Ok(ignored.iter().filter_map(relative).collect())
}

fn untracked(repository: &Path, work_tree: &Path) -> Result<BTreeSet<String>> {
    let work_tree = format!("--work-tree={}", work_tree.display());
    let arguments = [
        &work_tree,
        "ls-files",
        "-z",
        "--others",
        "--exclude-standard",
    ];
    let listed = git(repository, &arguments, Stdio::null())?;
    Ok(records(&listed).map(str::to_owned).collect())
}

fn is_ignore_file(path: &str) -> bool {
    path.rsplit('/').next() == Some(IGNORE_FILE)
}
