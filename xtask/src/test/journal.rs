//! Remembers what has passed, so that `make test-all` resumes after an interruption.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::PathBuf;

use anyhow::Result;
use sha2::{Digest as _, Sha256};
use xshell::Shell;

use crate::workspace::files;

/// The first line is the checksum of the tree. Each other line names a test or suite.
pub(super) const FILE: &str = ".build/test-all.journal";

/// What has passed. By default, it is kept only in memory.
#[derive(Default)]
pub(super) struct Journal {
    passed: BTreeSet<String>,
    path: Option<PathBuf>,
}

impl Journal {
    /// Continues the journal of an earlier run, unless a file of the repository has changed since.
    pub(super) fn resume(sh: &Shell) -> Result<Self> {
        let header = format!("{}\n", tree_checksum(sh)?);
        let text = sh.read_file(FILE).unwrap_or_default();
        let lines = text.strip_prefix(&header).unwrap_or_default();
        // Drop a last line that a kill has cut off, because it could match the name of another
        // test.
        let lines = lines.trim_end_matches(|character| character != '\n');
        sh.write_file(FILE, format!("{header}{lines}"))?;
        Ok(Self {
            passed: lines.lines().map(str::to_owned).collect(),
            path: Some(sh.current_dir().join(FILE)),
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.passed.is_empty()
    }

    pub(super) fn has_passed(&self, id: &str) -> bool {
        self.passed.contains(id)
    }

    pub(super) fn record(&mut self, id: &str) -> Result<()> {
        self.passed.insert(id.to_owned());
        if let Some(path) = &self.path {
            writeln!(File::options().append(true).open(path)?, "{id}")?;
        }
        Ok(())
    }

    /// Ends a run in which everything has passed. The next one starts from the beginning.
    pub(super) fn close(self) -> Result<()> {
        Ok(self.path.map_or(Ok(()), fs::remove_file)?)
    }
}

fn tree_checksum(sh: &Shell) -> Result<String> {
    let mut paths = files(sh, &[])?;
    // Git lists untracked files first, so without sorting, a commit would change the checksum.
    paths.sort();
    let mut hasher = Sha256::new();
    for path in paths {
        hasher.update(Sha256::digest(&path));
        hasher.update(Sha256::digest(sh.read_binary_file(&path)?));
    }
    Ok(hex::encode(hasher.finalize()))
}

#[cfg(test)]
mod tests {
    use xshell::cmd;

    use super::*;

    #[test]
    fn resumes_only_an_unfinished_run_of_the_same_tree() {
        let folder = tempfile::tempdir().unwrap();
        let sh = Shell::new().unwrap();
        sh.change_dir(folder.path());
        cmd!(sh, "git init --quiet").read().unwrap();
        sh.write_file(".gitignore", ".build").unwrap();
        sh.write_file("source", "one").unwrap();
        let resume = || Journal::resume(&sh).unwrap();

        resume().record("first").unwrap();
        sh.write_file(FILE, sh.read_file(FILE).unwrap() + "cut")
            .unwrap();
        resume().record("second").unwrap();
        assert_eq!(Vec::from_iter(resume().passed), ["first", "second"]);

        sh.write_file("source", "two").unwrap();
        assert!(resume().is_empty());

        resume().record("first").unwrap();
        resume().close().unwrap();
        assert!(resume().is_empty());
    }
}
