//! Which two trees are compared.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Stdio;

use inferadb_terminal::output::{escape_line, print_note};
use inferadb_terminal::process::ProcessError;

use crate::commands::working_tree;
use crate::error::{Error, Result};
use crate::repository::git::{check_unambiguous, git};
use crate::repository::tree::Tree;

/// The IDs of two commits.
pub(super) struct Revisions {
    pub(super) old: String,
    /// `None` for the working tree.
    pub(super) new: Option<String>,
    /// The commit that the user has named as the old one. It can be newer than the merge base.
    target: String,
}

impl Revisions {
    /// Reads the arguments. `OLD` and `OLD...NEW` start at the merge base.
    pub(super) fn resolve(repository: &Path, first: &str, second: Option<&str>) -> Result<Self> {
        let (old, new, is_merge) = match (first.split_once("..."), first.split_once("..")) {
            _ if second.is_some() => (first, second, false),
            (Some((old, new)), _) => (or_head(old), Some(or_head(new)), true),
            (None, Some((old, new))) => (or_head(old), Some(or_head(new)), false),
            (None, None) => (first, None, true),
        };
        let target = commit(repository, old)?;
        let new = new.map(|new| commit(repository, new)).transpose()?;
        let old = if is_merge {
            merge_base(repository, (old, &target), new.as_deref())?
        } else {
            target.clone()
        };
        Ok(Revisions { old, new, target })
    }

    /// Compares the working tree with a commit as it is. In a repository without commits, `plan`
    /// names the empty tree.
    pub(super) fn of_plan(repository: &Path, base: &str) -> Result<Self> {
        let old = object(repository, base, "tree")?;
        Ok(Revisions {
            target: commit(repository, base).unwrap_or_else(|_| old.clone()),
            old,
            new: None,
        })
    }

    /// Returns the old and the new files.
    pub(super) fn read(&self, repository: &Path) -> Result<(Tree, Tree)> {
        let prefix = output(repository, &["rev-parse", "--show-prefix"])?;
        let read = |commit| Tree::from_commit(repository, commit, prefix.trim_end_matches('/'));
        let new = match &self.new {
            Some(commit) => read(commit)?,
            None => working_tree::read(repository, Some(&self.target))?,
        };
        Ok((read(&self.old)?, new))
    }
}

/// Applies the edits of `plan`. Each side has a JSON object with the new text of each path, or with
/// `null` for a file that goes.
pub(super) fn edit_from_input(old: &Tree, new: &Tree) -> Result<(Tree, Tree)> {
    let [of_old, of_new]: [BTreeMap<String, Option<String>>; 2] =
        serde_json::from_reader(std::io::stdin().lock())
            .map_err(|error| Error::Usage(format!("invalid edits on standard input: {error}")))?;
    Ok((old.with_edits(&of_old), new.with_edits(&of_new)))
}

fn or_head(revision: &str) -> &str {
    if revision.is_empty() {
        "HEAD"
    } else {
        revision
    }
}

fn output(repository: &Path, arguments: &[&str]) -> Result<String> {
    let output = git(repository, arguments, Stdio::null())?;
    Ok(String::from_utf8_lossy(&output).trim_end().to_owned())
}

/// Replaces the error of a git that has run, and has failed.
fn explain(error: Error, message: String) -> Error {
    match error {
        Error::Process(ProcessError::Failed { .. }) => Error::Usage(message),
        other => other,
    }
}

fn commit(repository: &Path, revision: &str) -> Result<String> {
    object(repository, revision, "commit")
}

fn object(repository: &Path, revision: &str, kind: &str) -> Result<String> {
    check_unambiguous(repository, revision)?;
    let object = format!("{revision}^{{{kind}}}");
    output(
        repository,
        &["rev-parse", "--verify", "--end-of-options", &object],
    )
    .map_err(|error| {
        let message = format!(
            "unknown revision `{revision}`. If it is a remote branch, run `git fetch origin \
             {revision}` and use `FETCH_HEAD`. To select a cluster, use `--cluster`."
        );
        explain(error, message)
    })
}

/// `new` is `None` for the working tree.
fn merge_base(repository: &Path, (name, old): (&str, &str), new: Option<&str>) -> Result<String> {
    // During a merge, the working tree has the changes of both parents.
    let merged = new
        .is_none()
        .then(|| commit(repository, "MERGE_HEAD").ok())
        .flatten();
    let mut arguments = vec!["merge-base", old, new.unwrap_or("HEAD")];
    arguments.extend(merged.as_deref());
    let base = output(repository, &arguments).map_err(|error| {
        let message = format!(
            "there is no merge base with `{name}`. In a shallow clone, run `git fetch --unshallow`. \
             To compare two commits as they are, pass both: `diff {name} {}`.",
            new.unwrap_or("HEAD")
        );
        explain(error, message)
    })?;
    if base != old {
        print_note(&escape_line(&format!(
            "`{name}` has newer commits, so the comparison starts at the merge base {}",
            base.get(..12).unwrap_or(&base)
        )));
    }
    Ok(base)
}
