//! The output of all commands that have changed a state since its last complete apply.
//!
//! Terraform writes straight to this file, and holds a lock on it until it exits. So if the plugin
//! ends, Terraform continues and saves its state, and the next run can wait for it. If Terraform
//! itself is killed, the file says what it was doing.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::process::command_line;
use serde_json::{Value as Json, json};
use time::OffsetDateTime;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _};
use tokio::process::Command;

use super::events::Event;
use crate::output::duration::short;
use crate::output::progress::{Poll, Step, wait_until};

const POLL: Duration = Duration::from_millis(200);

pub(super) struct Journal {
    path: PathBuf,
}

impl Journal {
    pub(super) fn new(path: PathBuf) -> Self {
        Self { path }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns all events, once no earlier command writes any more.
    pub(super) async fn read(&self, step: &Step) -> Result<Vec<Event>> {
        if !tokio::fs::try_exists(&self.path).await.unwrap_or(true) {
            return Ok(Vec::new());
        }
        let _lock = self.lock(step).await?;
        let text = tokio::fs::read(&self.path)
            .await
            .map_err(|error| Error::file("read", &self.path, error))?;
        Ok(String::from_utf8_lossy(&text)
            .lines()
            .map(Event::parse)
            .collect())
    }

    /// Records that the state is complete. The output stays, as a log.
    pub(super) async fn close(&self) -> Result<()> {
        match tokio::fs::rename(&self.path, self.path.with_extension("log")).await {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(Error::file("rename", &self.path, error))
            }
            _ => Ok(()),
        }
    }

    /// Adds an event of the plugin.
    pub(super) async fn record(&self, event: &Json, step: &Step) -> Result<()> {
        let mut file = self.lock(step).await?.into();
        self.append(&mut file, event).await
    }

    async fn append(&self, file: &mut tokio::fs::File, event: &Json) -> Result<()> {
        let failed = |error| Error::file("write", &self.path, error);
        // A killed command can leave half a line.
        let line = format!("\n{event}\n");
        file.write_all(line.as_bytes()).await.map_err(failed)?;
        file.flush().await.map_err(failed)
    }

    async fn lock(&self, step: &Step) -> Result<File> {
        let failed = |error| Error::file("write", &self.path, error);
        let file = tokio::fs::File::options()
            .create(true)
            .append(true)
            .open(&self.path)
            .await
            .map_err(failed)?
            .into_std()
            .await;
        let attempt = async || match file.try_lock() {
            Ok(()) => Ok(Poll::Done(())),
            Err(TryLockError::WouldBlock) => Ok(Poll::Pending(
                "Terraform of an earlier run is still at work".to_owned(),
            )),
            Err(TryLockError::Error(error)) => Err(failed(error)),
        };
        wait_until(step, super::APPLY_TIMEOUT, attempt).await?;
        Ok(file)
    }

    /// Runs a command, and passes on its new lines at short intervals. Returns whether it
    /// succeeded.
    pub(super) async fn run(
        &self,
        mut command: Command,
        timeout: Duration,
        step: &Step,
        mut follow: impl AsyncFnMut(Vec<String>),
    ) -> Result<bool> {
        let failed = |error| Error::file("write", &self.path, error);
        let file = self.lock(step).await?;
        command
            .stdin(Stdio::null())
            .stdout(file.try_clone().map_err(failed)?)
            .stderr(file.try_clone().map_err(failed)?);
        let mut file = tokio::fs::File::from_std(file);
        let time = OffsetDateTime::now_utc().unix_timestamp();
        self.append(&mut file, &json!({ "type": "command_start", "time": time }))
            .await?;
        let mut tail = Tail::open(&self.path).await?;
        tracing::debug!(
            "run {} >>{}",
            command_line(command.as_std()),
            self.path.display()
        );
        let mut child = command
            .spawn()
            .map_err(|error| Error::new(format!("cannot run Terraform: {error}")))?;
        let started = Instant::now();
        let status = loop {
            let exit = tokio::time::timeout(POLL, child.wait()).await;
            follow(tail.read().await).await;
            match exit {
                Ok(status) => {
                    break status.map_err(|error| {
                        Error::new(format!("cannot wait for Terraform: {error}"))
                    })?;
                }
                Err(_) if started.elapsed() < timeout => {}
                Err(_) => {
                    return Err(Error::new(format!(
                        "Terraform is still running after {}",
                        short(timeout)
                    ))
                    .next(format!(
                        "Read `{}`, and run the command again.",
                        self.path.display()
                    )));
                }
            }
        };
        tracing::debug!("Terraform ended with {status}");
        // Without an exit code, it was killed and has released no lock.
        if status.code().is_some() {
            self.append(&mut file, &json!({ "type": "command_exit" }))
                .await?;
        }
        Ok(status.success())
    }
}

/// The lines that are added to a file.
pub(super) struct Tail {
    file: tokio::fs::File,
    /// The start of a line that has not ended yet.
    rest: Vec<u8>,
}

impl Tail {
    pub(super) async fn open(path: &Path) -> Result<Self> {
        let failed = |error| Error::file("read", path, error);
        let mut file = tokio::fs::File::open(path).await.map_err(failed)?;
        file.seek(std::io::SeekFrom::End(0)).await.map_err(failed)?;
        Ok(Self {
            file,
            rest: Vec::new(),
        })
    }

    pub(super) async fn read(&mut self) -> Vec<String> {
        // The next call reads what this one could not.
        let _ = self.file.read_to_end(&mut self.rest).await;
        let end = self
            .rest
            .iter()
            .rposition(|byte| *byte == b'\n')
            .map_or(0, |index| index + 1);
        let complete: Vec<u8> = self.rest.drain(..end).collect();
        String::from_utf8_lossy(&complete)
            .lines()
            .map(str::to_owned)
            .collect()
    }
}
