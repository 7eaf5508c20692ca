//! Keeps ignored files of a checkout away from a branch that changes `.gitignore`. They are often
//! credentials.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read as _;
use std::path::Path;
use std::process::Stdio;

use inferadb_terminal::process::Scratch;

use super::git::{UNTRACKED, enclosing_repository, git, is_valid_path, records};
use super::tree::{GENERATED, Tree};
use crate::error::Result;

const IGNORE_FILE: &str = ".gitignore";
/// Keeps a command line short enough.
const MAX_ARGUMENTS: usize = 500;

/// Removes the untracked files that one of the `revisions` ignores from the listing of a folder,
/// and returns them. Revisions that do not exist have no rules.
pub(crate) fn remove_ignored(
    folder: &Path,
    listing: &mut String,
    revisions: &[&str],
) -> Result<BTreeSet<String>> {
    let mut ignored = ignored_by(folder, listing, revisions)?;
    // An upgrade can add a file together with its exception in `.gitignore`.
    ignored.retain(|path| !is_generated(&folder.join(path)));
    if !ignored.is_empty() {
        let is_ignored = |record: &str| {
            let path = record.strip_circumfix(UNTRACKED, '\0');
            path.is_some_and(|path| ignored.contains(path))
        };
        let records = listing.split_inclusive('\0');
        *listing = records.filter(|record| !is_ignored(record)).collect();
    }
    Ok(ignored)
}

fn is_generated(path: &Path) -> bool {
    let mut start = [0; GENERATED.len()];
    path.symlink_metadata().is_ok_and(|meta| meta.is_file())
        && File::open(path).is_ok_and(|mut file| file.read_exact(&mut start).is_ok())
        && start == GENERATED.as_bytes()
}

fn ignored_by(folder: &Path, listing: &str, revisions: &[&str]) -> Result<BTreeSet<String>> {
    let Some(root) = enclosing_repository(folder).filter(|_| listing.starts_with(UNTRACKED)) else {
        return Ok(BTreeSet::new());
    };
    let commit = |revision: &&str| {
        let commit = format!("{revision}^{{commit}}");
        let arguments = ["rev-parse", "--verify", "--end-of-options", &commit];
        let commit = git(root, &arguments, Stdio::null()).ok()?;
        Some(String::from_utf8_lossy(&commit).trim_end().to_owned())
    };
    let commits: BTreeSet<String> = revisions.iter().filter_map(commit).collect();
    let prefix = folder.trim_prefix(root).iter();
    let prefix: String = prefix.map(|name| format!("{}/", name.display())).collect();
    let listed = || {
        let records = listing.split('\0');
        records.map_while(|record| record.strip_prefix(UNTRACKED))
    };
    let rule_files = rule_files(&prefix, listed());
    let mut ignored = BTreeSet::new();
    for commit in &commits {
        let rules = read_rules(root, commit, &rule_files)?;
        let is_same = |path: &String| {
            let file = root.join(path);
            let is_file = file.symlink_metadata().is_ok_and(|meta| meta.is_file());
            let own = is_file.then(|| std::fs::read(file).ok()).flatten();
            own.as_ref() == rules.get(path)
        };
        if rule_files.iter().all(is_same) {
            continue;
        }
        // Git applies the rules itself, to empty files of the same names.
        let scratch = Scratch::new()?;
        let files = listed().filter(|file| is_valid_path(file) && !is_ignore_file(file));
        let files: BTreeSet<String> = files.map(|file| format!("{prefix}{file}")).collect();
        for file in &files {
            scratch.write(file, b"")?;
        }
        for (path, rules) in &rules {
            scratch.write(path, rules)?;
        }
        let remaining = untracked(root, scratch.path())?;
        let files = files.difference(&remaining);
        ignored.extend(files.map(|file| file[prefix.len()..].to_owned()));
    }
    Ok(ignored)
}

/// Returns the paths at which a `.gitignore` would apply to one of the files below `prefix`.
fn rule_files<'f>(prefix: &str, files: impl Iterator<Item = &'f str>) -> Vec<String> {
    let mut folders: Vec<&str> = files
        .map(|file| &file[..file.rfind('/').map_or(0, |slash| slash + 1)])
        .collect();
    folders.dedup();
    let mut paths = BTreeSet::from([IGNORE_FILE.to_owned()]);
    for folder in folders {
        let folder = format!("{prefix}{folder}");
        let ends = folder.match_indices('/');
        paths.extend(ends.map(|(end, _)| format!("{}/{IGNORE_FILE}", &folder[..end])));
    }
    paths.retain(|path| is_valid_path(path));
    paths.into_iter().collect()
}

fn read_rules(root: &Path, commit: &str, paths: &[String]) -> Result<BTreeMap<String, Vec<u8>>> {
    let mut rules = BTreeMap::new();
    for paths in paths.chunks(MAX_ARGUMENTS) {
        let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
        let tree = Tree::from_parts_of_commit(root, commit, &paths)?;
        for path in paths.into_iter().filter(|path| tree.has_file(path)) {
            rules.insert(path.to_owned(), tree.bytes(path)?);
        }
    }
    Ok(rules)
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
