//! The files of the repository, and a copy of them that a test can change.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use tempfile::TempDir;
use test_support::repository;

use crate::task::succeeds;

/// Returns the files that are committed or would be.
pub(crate) fn files() -> Vec<String> {
    let listed = git(
        repository(),
        &[
            "ls-files",
            "-z",
            "--cached",
            "--others",
            "--exclude-standard",
        ],
    );
    listed
        .split_terminator('\0')
        .filter(|file| repository().join(file).is_file())
        .map(str::to_owned)
        .collect()
}

pub(crate) fn read(file: &str) -> String {
    String::from_utf8_lossy(&fs::read(repository().join(file)).unwrap()).into_owned()
}

pub(crate) fn git(folder: &Path, arguments: &[&str]) -> String {
    let mut git = Command::new("git");
    git.env("GIT_CONFIG_GLOBAL", "/dev/null").args([
        "-c",
        "user.name=Test",
        "-c",
        "user.email=test@example.com",
    ]);
    succeeds(git.args(arguments).current_dir(folder))
}

/// A line that differs from the last time that a test looked.
#[derive(Debug)]
pub(crate) struct Change {
    pub(crate) file: String,
    pub(crate) line: usize,
    pub(crate) old: String,
    pub(crate) new: String,
}

pub(crate) struct Checkout {
    folder: TempDir,
    texts: BTreeMap<String, String>,
}

impl Checkout {
    /// Copies all files into a new Git repository, without a commit.
    pub(crate) fn new() -> Self {
        let mut checkout = Self {
            folder: tempfile::tempdir().unwrap(),
            texts: BTreeMap::new(),
        };
        git(checkout.path(), &["init", "--quiet"]);
        for file in files() {
            checkout.write(&file, read(&file));
        }
        checkout
    }

    pub(crate) fn path(&self) -> &Path {
        self.folder.path()
    }

    pub(crate) fn text(&self, file: &str) -> &str {
        &self.texts[file]
    }

    pub(crate) fn write(&mut self, file: &str, text: String) {
        let path = self.path().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, &text).unwrap();
        self.texts.insert(file.to_owned(), text);
    }

    /// Returns the lines that another program has changed since the last call.
    pub(crate) fn changes(&mut self) -> Vec<Change> {
        let mut changes = Vec::new();
        for (file, old) in &mut self.texts {
            let new = fs::read_to_string(self.folder.path().join(file)).unwrap();
            if new == *old {
                continue;
            }
            assert_eq!(
                old.split('\n').count(),
                new.split('\n').count(),
                "{file} has another number of lines"
            );
            for (line, (old, new)) in (1..)
                .zip(old.split('\n').zip(new.split('\n')))
                .filter(|(_, (old, new))| old != new)
            {
                changes.push(Change {
                    file: file.clone(),
                    line,
                    old: old.to_owned(),
                    new: new.to_owned(),
                });
            }
            *old = new;
        }
        changes
    }
}
