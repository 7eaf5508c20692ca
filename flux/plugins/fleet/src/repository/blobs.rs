//! Reads the contents of a commit's files on demand, so that the others cost nothing.

use std::collections::HashMap;
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Stdio};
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
    contents: Option<Batch<Vec<u8>>>,
    sizes: Option<Batch<u64>>,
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
        let start = || Batch::start(&self.repository, "--batch", next_blob);
        match Batch::ask(&mut state.contents, start, id) {
            Ok(content) if content.len() > MAX_CACHED_BYTES => Ok(content),
            Ok(content) => Ok(state.cache.entry(id.into()).or_insert(content).clone()),
            Err(why) => Err(state.fail(id, &why)),
        }
    }

    /// A failure counts as a failed read.
    pub(super) fn size(&self, id: &str) -> Option<u64> {
        let start = || Batch::start(&self.repository, "--batch-check", next_size);
        let mut state = self.state();
        state.check().ok()?;
        let size = Batch::ask(&mut state.sizes, start, id);
        size.map_err(|why| state.fail(id, &why)).ok()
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
    fn fail(&mut self, id: &str, why: &io::Error) -> Error {
        unreadable(self.failure.insert(format!("cannot read {id}: {why}")))
    }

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

/// A running `git cat-file`. It ends with its input, so also if the plugin is killed.
#[derive(Debug)]
struct Batch<T> {
    git: Child,
    answers: mpsc::Receiver<T>,
}

type Output = BufReader<ChildStdout>;

impl<T: Send + 'static> Batch<T> {
    fn start(
        repository: &Path,
        mode: &str,
        next: fn(&mut Output) -> Option<T>,
    ) -> io::Result<Self> {
        let mut git = git::command(repository, &["cat-file", mode])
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
            std::iter::from_fn(|| next(&mut output))
                .try_for_each(|answer| sender.send(answer).map_err(drop))
        })?;
        Ok(batch)
    }

    /// Asks about a blob. The first question starts the batch.
    fn ask(
        running: &mut Option<Self>,
        start: impl FnOnce() -> io::Result<Self>,
        id: &str,
    ) -> io::Result<T> {
        let batch = running.take().map_or_else(start, Ok)?;
        let batch = running.insert(batch);
        let input = batch.git.stdin.as_mut().ok_or(io::ErrorKind::BrokenPipe)?;
        input.write_all(format!("{id}\n").as_bytes())?;
        batch.answers.recv_timeout(TIMEOUT).map_err(|error| {
            io::Error::from(match error {
                mpsc::RecvTimeoutError::Timeout => io::ErrorKind::TimedOut,
                mpsc::RecvTimeoutError::Disconnected => io::ErrorKind::NotFound,
            })
        })
    }
}

impl<T> Drop for Batch<T> {
    fn drop(&mut self) {
        let _ = self.git.kill();
        let _ = self.git.wait();
    }
}

/// Reads `ID SP TYPE SP SIZE LF`. For a missing object, git ends or prints no size, depending on
/// its version.
fn next_size(output: &mut Output) -> Option<u64> {
    let mut header = String::new();
    output.read_line(&mut header).ok()?;
    header.trim_end().rsplit(' ').next()?.parse().ok()
}

/// Reads the line with the size, and then `CONTENT LF`.
fn next_blob(output: &mut Output) -> Option<Vec<u8>> {
    let size = next_size(output)?;
    let mut content = Vec::new();
    let length = size.checked_add(1)?;
    output.take(length).read_to_end(&mut content).ok()?;
    content.pop()?;
    (content.len() as u64 == size).then_some(content)
}
