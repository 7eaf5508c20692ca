//! Lets one command at a time change a repository.

use std::collections::BTreeMap;
use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use inferadb_fleet::error::Error;
use inferadb_terminal::output::print_note;

use super::guard::Guard;
use super::transaction::Transaction;
use crate::error::{EnvironmentError, Result};

const PATIENCE: Duration = Duration::from_mins(1);
const PAUSE: Duration = Duration::from_millis(50);

/// The locks of this process, which would otherwise wait for itself.
static HELD: Mutex<BTreeMap<PathBuf, Weak<File>>> = Mutex::new(BTreeMap::new());

/// The right to change a repository's files. A command takes it before it reads what it will change.
///
/// The lock is on the repository's folder, so it needs no file, and it ends with the process.
#[derive(Clone, Debug)]
pub struct WriteLock {
    root: PathBuf,
    _folder: Arc<File>,
}

impl WriteLock {
    /// Waits for other commands, and undoes the changes of a command that was killed.
    pub fn take(root: &Path) -> Result<Self> {
        let failed = |source| Error::Write {
            path: root.to_owned(),
            source,
        };
        let root = root.canonicalize().map_err(failed)?;
        let mut held = HELD.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(folder) = held.get(&root).and_then(Weak::upgrade) {
            return Ok(Self {
                root,
                _folder: folder,
            });
        }
        let folder = Arc::new(File::open(&root).map_err(failed)?);
        if !wait_for(&folder).map_err(failed)? {
            return Err(EnvironmentError::Usage(
                "another command is changing the files of this repository. Run this command again \
                 when the other one has ended."
                    .to_owned(),
            ));
        }
        held.insert(root.clone(), Arc::downgrade(&folder));
        let lock = Self {
            root,
            _folder: folder,
        };
        Transaction::recover(&lock.root)?;
        Ok(lock)
    }

    /// Gives each path its content, in this order. `None` deletes the file.
    pub(super) fn write(&self, contents: Vec<(String, Option<String>)>) -> Result<()> {
        let _guard = Guard::start(&self.root);
        Transaction::run(&self.root, contents)
    }
}

/// Returns whether it has got the lock in time.
fn wait_for(folder: &File) -> std::io::Result<bool> {
    let deadline = Instant::now() + PATIENCE;
    let mut is_announced = false;
    while Instant::now() < deadline {
        match folder.try_lock() {
            Ok(()) => return Ok(true),
            Err(TryLockError::Error(error)) => return Err(error),
            Err(TryLockError::WouldBlock) => std::thread::sleep(PAUSE),
        }
        if !std::mem::replace(&mut is_announced, true) {
            print_note("waiting for another command that changes this repository");
        }
    }
    Ok(false)
}
