//! Reads the contents of a commit's files on demand, so that the others cost nothing.

use std::collections::HashMap;
use std::io::{self, BufRead, BufReader, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError, mpsc};
use std::time::Duration;

use inferadb_terminal::process::ProcessError;

use super::git;
use crate::error::{Error, Result};

const TIMEOUT: Duration = Duration::from_mins(5);
/// Builds read a manifest several times. Larger files are rarely manifests.
const MAX_CACHED_BYTES: usize = 1 << 20;

/// The blobs of a repository.
#[derive(Debug)]
pub(super) struct Blobs {
    repository: PathBuf,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    batch: Option<Batch>,
    cache: HashMap<String, Vec<u8>>,
    /// Why the first read has failed.
    failure: Option<String>,
}

impl Blobs {
    pub(super) fn new(repository: &Path) -> Self {
        Blobs {
            repository: repository.to_owned(),
            state: Mutex::default(),
        }
    }

    pub(super) fn read(&self, id: &str) -> Result<Vec<u8>> {
        let mut state = self.state();
        state.check()?;
        if let Some(content) = state.cache.get(id) {
            return Ok(content.clone());
        }
        let batch = (state.batch.take()).map_or_else(|| Batch::start(&self.repository), Ok);
        match batch.and_then(|batch| state.batch.insert(batch).read(id)) {
            Ok(content) if content.len() > MAX_CACHED_BYTES => Ok(content),
            Ok(content) => Ok(state.cache.entry(id.into()).or_insert(content).clone()),
            Err(why) => Err(unreadable(
                state.failure.insert(format!("cannot read {id}: {why}")),
            )),
        }
    }

    /// Fails if any read has failed.
    pub(super) fn check(&self) -> Result<()> {
        self.state().check()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn check(&self) -> Result<()> {
        (self.failure.as_deref()).map_or(Ok(()), |why| Err(unreadable(why)))
    }
}

fn unreadable(why: &str) -> Error {
    Error::Process(ProcessError::Failed {
        command: "git cat-file --batch".to_owned(),
        message: format!(
            "{why}. If this is a partial clone, run `git fetch --refetch --no-filter`."
        ),
    })
}

/// A running `git cat-file --batch`. It ends with its input, so also if the plugin is killed.
#[derive(Debug)]
struct Batch {
    git: Child,
    answers: mpsc::Receiver<Vec<u8>>,
}

impl Batch {
    fn start(repository: &Path) -> io::Result<Self> {
        let mut git = git::command(repository, &["cat-file", "--batch"])
            .map_err(io::Error::other)?
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()?;
        let output = git.stdout.take();
        let (sender, answers) = mpsc::channel();
        let batch = Batch { git, answers };
        let mut output = BufReader::new(output.ok_or(io::ErrorKind::BrokenPipe)?);
        // A pipe has no timeout, but a channel has.
        std::thread::Builder::new().spawn(move || {
            std::iter::from_fn(|| next_blob(&mut output)).try_for_each(|blob| sender.send(blob))
        })?;
        Ok(batch)
    }

    fn read(&mut self, id: &str) -> io::Result<Vec<u8>> {
        let input = self.git.stdin.as_mut().ok_or(io::ErrorKind::BrokenPipe)?;
        input.write_all(format!("{id}\n").as_bytes())?;
        self.answers.recv_timeout(TIMEOUT).map_err(|error| {
            io::Error::from(match error {
                mpsc::RecvTimeoutError::Timeout => io::ErrorKind::TimedOut,
                mpsc::RecvTimeoutError::Disconnected => io::ErrorKind::NotFound,
            })
        })
    }
}

impl Drop for Batch {
    fn drop(&mut self) {
        let _ = self.git.kill();
        let _ = self.git.wait();
    }
}

/// Reads `ID SP TYPE SP SIZE LF CONTENT LF`. For a missing object, git ends or prints no size,
/// depending on its version.
fn next_blob(output: &mut impl BufRead) -> Option<Vec<u8>> {
    let mut header = String::new();
    output.read_line(&mut header).ok()?;
    let size: u64 = header.trim_end().rsplit(' ').next()?.parse().ok()?;
    let mut content = Vec::new();
    let length = size.checked_add(1)?;
    output.take(length).read_to_end(&mut content).ok()?;
    content.pop()?;
    (content.len() as u64 == size).then_some(content)
}
