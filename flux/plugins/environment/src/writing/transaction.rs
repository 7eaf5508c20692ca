//! Changes several files as one step. The caller holds the repository's lock.
//!
//! First, [`FOLDER`] gets each new content as `N.new`, each old content as `N.old`, and a journal.
//! A full disk stops this phase, in which no file of the user changes. Then each file is renamed
//! into place. If a rename fails, the earlier ones are undone at once. If the command is killed
//! between two renames, the next process that takes the lock undoes them, so the same command can
//! simply run again. That process is the command's guard, unless the whole machine has failed.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use inferadb_fleet::error::Error;
use inferadb_fleet::repository::tree::path_on_disk;
use inferadb_terminal::output::print_note;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use user_files::Content;

use crate::error::{EnvironmentError, Result};

/// No environment can have this name.
const FOLDER: &str = ".inferadb/.writing";
const JOURNAL: &str = "journal-1.json";

/// An entry of the journal.
#[derive(Deserialize, Serialize)]
struct Change {
    path: String,
    /// The SHA-256 of the new content, or `None` for a deletion.
    digest: Option<String>,
}

/// A change with its files.
struct Step {
    change: Change,
    target: PathBuf,
    new: PathBuf,
    old: PathBuf,
}

pub(super) struct Transaction<'l> {
    root: &'l Path,
    folder: PathBuf,
    steps: Vec<Step>,
}

impl<'l> Transaction<'l> {
    pub(super) fn run(root: &'l Path, contents: Vec<(String, Option<String>)>) -> Result<()> {
        let changes = contents.iter().map(|(path, content)| Change {
            path: path.clone(),
            digest: content.as_ref().map(|text| digest_of(text.as_bytes())),
        });
        let transaction = Self::new(root, changes.collect())?;
        let contents = contents.into_iter().map(|(_, content)| content);
        let result = transaction.prepare(contents).and_then(|()| {
            let mut steps = transaction.steps.iter();
            steps.try_for_each(|step| step.take().map_err(failed(&step.target)))
        });
        if result.is_err() {
            transaction.undo()?;
        }
        transaction.clean_up();
        result.map_err(|error| {
            EnvironmentError::Usage(format!(
                "{error}. No file was changed. Remove the cause, and run the command again."
            ))
        })
    }

    /// Ends the transaction of a command that was killed.
    pub(super) fn recover(root: &'l Path) -> Result<()> {
        if !root.join(FOLDER).exists() {
            return Ok(());
        }
        let journal = path_on_disk(root, &format!("{FOLDER}/{JOURNAL}"))?;
        let changes = match fs::read(&journal) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            bytes => bytes.and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)),
        };
        let changes = changes.map_err(|error| {
            EnvironmentError::Usage(format!(
                "cannot read what an interrupted command has changed: {error}. Check `git status`, \
                 and delete `{FOLDER}`."
            ))
        })?;
        let transaction = Self::new(root, changes)?;
        if !transaction.steps.iter().all(Step::is_taken) {
            transaction.undo()?;
            print_note("undid the changes of a command that was interrupted");
        }
        transaction.clean_up();
        Ok(())
    }

    fn new(root: &'l Path, changes: Vec<Change>) -> Result<Self> {
        let folder = path_on_disk(root, FOLDER)?;
        let step = |(number, change): (usize, Change)| {
            Ok(Step {
                target: path_on_disk(root, &change.path)?,
                new: folder.join(format!("{number}.new")),
                old: folder.join(format!("{number}.old")),
                change,
            })
        };
        let steps = changes.into_iter().enumerate().map(step);
        let steps = steps.collect::<Result<_>>()?;
        Ok(Self {
            root,
            folder,
            steps,
        })
    }

    fn prepare(&self, contents: impl Iterator<Item = Option<String>>) -> Result<(), Error> {
        fs::create_dir_all(&self.folder)
            .and_then(|()| fs::write(self.folder.join(".gitignore"), "*\n"))
            .map_err(failed(&self.folder))?;
        for (step, content) in self.steps.iter().zip(contents) {
            if let Some(content) = content {
                step.prepare(&content).map_err(failed(&step.target))?;
            }
        }
        let journal = self.folder.join(JOURNAL);
        let changes: Vec<&Change> = self.steps.iter().map(|step| &step.change).collect();
        serde_json::to_vec(&changes)
            .map_err(io::Error::from)
            .and_then(|bytes| user_files::replace(&journal, &bytes, Content::Ordinary))
            .map_err(failed(&journal))
    }

    fn undo(&self) -> Result<(), Error> {
        // Without a journal, no step has been taken.
        if !self.folder.join(JOURNAL).exists() {
            return Ok(());
        }
        let mut taken = self.steps.iter().rev().filter(|step| step.is_taken());
        taken.try_for_each(|step| step.undo().map_err(failed(&step.target)))
    }

    /// Deletes its own files, and the folders that are left empty. If that fails, the next command
    /// tries again.
    fn clean_up(&self) {
        let targets = self.steps.iter().map(|step| &step.target);
        for target in targets.filter(|target| !target.exists()) {
            self.delete_empty_folders_above(target);
        }
        // With the journal but without `N.new`, a step that was not taken would seem taken.
        let journal = self.folder.join(JOURNAL);
        if fs::remove_file(&journal).is_ok() || !journal.exists() {
            let _ = fs::remove_dir_all(&self.folder);
            self.delete_empty_folders_above(&self.folder);
        }
    }

    fn delete_empty_folders_above(&self, path: &Path) {
        let folders = path.ancestors().skip(1);
        for folder in folders.take_while(|folder| *folder != self.root) {
            if fs::remove_dir(folder).is_err() && folder.exists() {
                break;
            }
        }
    }
}

impl Step {
    fn prepare(&self, content: &str) -> io::Result<()> {
        let mut file = fs::File::create_new(&self.new)?;
        io::Write::write_all(&mut file, content.as_bytes())?;
        if let Ok(old) = self.target.metadata() {
            file.set_permissions(old.permissions())?;
            // Some file systems have no hard links.
            fs::hard_link(&self.target, &self.old)
                .or_else(|_| fs::copy(&self.target, &self.old).map(drop))?;
        }
        file.sync_all()
    }

    fn take(&self) -> io::Result<()> {
        match self.change.digest {
            Some(_) => self.move_to_target(&self.new),
            None => fs::rename(&self.target, &self.old),
        }
    }

    fn is_taken(&self) -> bool {
        match self.change.digest {
            Some(_) => !self.new.exists(),
            None => self.old.exists(),
        }
    }

    /// A file that the user has changed since the step stays as it is.
    fn undo(&self) -> io::Result<()> {
        let current = match fs::read(&self.target) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            bytes => Some(digest_of(&bytes?)),
        };
        if current != self.change.digest {
            Ok(())
        } else if self.old.exists() {
            self.move_to_target(&self.old)
        } else {
            fs::remove_file(&self.target)
        }
    }

    fn move_to_target(&self, file: &Path) -> io::Result<()> {
        self.target.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::rename(file, &self.target)
    }
}

fn digest_of(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

fn failed(path: &Path) -> impl FnOnce(io::Error) -> Error {
    move |source| Error::Write {
        path: path.to_owned(),
        source,
    }
}
