//! Runs programs such as kustomize, helm and git, with limits on time and output. When the plugin
//! ends, it also ends its child processes and deletes its temporary folders, even after a signal.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read, Write as _};
use std::path::{Component, Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, mpsc};
use std::time::{Duration, Instant};

use super::confinement;
use super::error::{ProcessError, Result};

#[derive(Clone, Copy)]
struct Limits {
    time: Duration,
    /// For each of standard output and standard error.
    bytes: u64,
}

const LIMITS: Limits = Limits {
    time: Duration::from_mins(5),
    bytes: 64 << 20,
};
/// git prints all files of a commit.
const GIT_LIMITS: Limits = Limits {
    time: Duration::from_mins(5),
    bytes: 8 << 30,
};
/// How often to check whether a program has exited after it closed its output. The interval doubles
/// each time.
const MIN_POLL_INTERVAL: Duration = Duration::from_micros(50);
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Held for reading while a process is started or a temporary file is written. The signal handler
/// takes it for writing and never releases it, so that nothing new appears while it cleans up.
static CLEANUP_LOCK: RwLock<()> = RwLock::new(());
static RESOURCES: Mutex<Resources> = Mutex::new(Resources {
    next_id: 0,
    children: BTreeMap::new(),
    folders: BTreeSet::new(),
});

/// What must be cleaned up at the end.
struct Resources {
    next_id: u64,
    children: BTreeMap<u64, Child>,
    folders: BTreeSet<PathBuf>,
}

/// Makes signals wait until the guard is dropped. No other function of this module may be called in
/// the meantime.
pub fn delay_signals() -> RwLockReadGuard<'static, ()> {
    CLEANUP_LOCK.read().unwrap_or_else(PoisonError::into_inner)
}

fn resources() -> MutexGuard<'static, Resources> {
    RESOURCES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A temporary folder that only the user can read. It is deleted when dropped.
pub struct Scratch(PathBuf);

impl Scratch {
    /// Creates the folder.
    pub fn new() -> Result<Self> {
        let _guard = delay_signals();
        let mut builder = tempfile::Builder::new();
        builder.prefix("flux-inferadb-");
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
        let folder = builder
            .tempdir()
            .map_err(|source| ProcessError::Write {
                path: std::env::temp_dir(),
                source,
            })?
            .keep();
        // Programs print the path without symbolic links.
        let folder = folder.canonicalize().unwrap_or(folder);
        resources().folders.insert(folder.clone());
        Ok(Scratch(folder))
    }

    /// Returns its path, without symbolic links.
    pub fn path(&self) -> &Path {
        &self.0
    }

    fn inside(&self, path: &str) -> Result<PathBuf> {
        if Path::new(path)
            .components()
            .all(|part| matches!(part, Component::Normal(_)))
        {
            return Ok(self.0.join(path));
        }
        Err(ProcessError::Write {
            path: path.into(),
            source: std::io::Error::other("the path leaves its folder"),
        })
    }

    /// Creates a folder in it.
    pub fn folder(&self, path: &str) -> Result<()> {
        let _guard = delay_signals();
        let path = self.inside(path)?;
        std::fs::create_dir_all(&path).map_err(|source| ProcessError::Write { path, source })
    }

    /// Writes a new file in it.
    pub fn write(&self, path: &str, content: &[u8]) -> Result<()> {
        let _guard = delay_signals();
        let path = self.inside(path)?;
        let mut options = std::fs::OpenOptions::new();
        // Some file systems ignore case, so two names can be the same file. The second write must
        // not replace content that was checked.
        options.write(true).create_new(true);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let file = options.open(&path).or_else(|error| match path.parent() {
            // Created on demand, as most folders exist.
            Some(parent) if error.kind() == std::io::ErrorKind::NotFound => {
                std::fs::create_dir_all(parent)?;
                options.open(&path)
            }
            _ => Err(error),
        });
        file.and_then(|mut file| file.write_all(content))
            .map_err(|source| ProcessError::Write { path, source })
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _guard = delay_signals();
        let _ = std::fs::remove_dir_all(&self.0);
        resources().folders.remove(&self.0);
    }
}

/// Runs a program and returns its standard output. If it fails, the error contains its standard
/// error. With a `readable` folder, it is confined to that.
pub fn output(command: &mut Command, readable: Option<&Path>) -> Result<Vec<u8>> {
    output_within(command, Stdio::null(), readable, LIMITS)
}

/// Runs a program that prints whole commits.
pub fn large_output(command: &mut Command, input: Stdio) -> Result<Vec<u8>> {
    output_within(command, input, None, GIT_LIMITS)
}

/// Runs a program that may print at most `bytes` bytes.
pub fn output_up_to(command: &mut Command, input: Stdio, bytes: u64) -> Result<Vec<u8>> {
    output_within(command, input, None, Limits { bytes, ..LIMITS })
}

/// Returns a program with its arguments. Unlike `Debug`, it leaves out the environment, which has
/// the secrets.
pub fn command_line(command: &Command) -> String {
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    let words: Vec<_> = words.map(std::ffi::OsStr::to_string_lossy).collect();
    words.join(" ")
}

fn output_within(
    command: &mut Command,
    input: Stdio,
    readable: Option<&Path>,
    limits: Limits,
) -> Result<Vec<u8>> {
    let program = command.get_program().to_string_lossy().into_owned();
    tracing::debug!("run {}", command_line(command));
    command
        .stdin(input)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let deadline = Instant::now() + limits.time;
    let (sender, receiver) = mpsc::channel();
    let id = {
        let _guard = delay_signals();
        let spawned = match readable {
            Some(folder) => confinement::spawn(command, folder),
            None => command.spawn(),
        };
        let mut child = spawned.map_err(|source| {
            let advice = "Install the program, or add the program's folder to PATH.";
            ProcessError::Start {
                program: program.clone(),
                source,
                advice,
            }
        })?;
        let reading =
            read_in_background(child.stdout.take(), Stream::Output, limits.bytes, &sender)
                .and_then(|()| {
                    read_in_background(child.stderr.take(), Stream::Error, limits.bytes, &sender)
                });
        if let Err(source) = reading {
            let _ = child.kill();
            let _ = child.wait();
            let advice = "No thread could be started to read its output. Raise the limit on \
                          processes or memory.";
            return Err(ProcessError::Start {
                program,
                source,
                advice,
            });
        }
        let mut resources = resources();
        resources.next_id += 1;
        let id = resources.next_id;
        resources.children.insert(id, child);
        id
    };
    drop(sender);
    let result = wait(id, deadline, &receiver, limits);
    if let Some(mut child) = resources().children.remove(&id) {
        let _ = child.kill();
        let _ = child.wait();
    }
    let Finished {
        status,
        output,
        error,
    } = result.map_err(|why| ProcessError::Limit {
        program: program.clone(),
        why,
    })?;
    if status.is_some_and(|status| status.success()) {
        return Ok(output);
    }
    let message = match String::from_utf8_lossy(&error).trim() {
        "" => status.map_or_default(|status| status.to_string()),
        message => message.to_owned(),
    };
    Err(ProcessError::Failed {
        command: command_line(command),
        message,
    })
}

enum Stream {
    Output,
    Error,
}

struct Finished {
    status: Option<ExitStatus>,
    output: Vec<u8>,
    error: Vec<u8>,
}

/// Waits until a child process exits. Returns an error if it exceeds a limit.
fn wait(
    id: u64,
    deadline: Instant,
    receiver: &mpsc::Receiver<(Stream, Vec<u8>)>,
    limits: Limits,
) -> std::result::Result<Finished, String> {
    let timed_out = || format!("it did not finish within {} seconds", limits.time.as_secs());
    let mut output = Vec::new();
    let mut error = Vec::new();
    loop {
        match receiver.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
            Ok((_, text)) if text.len() as u64 > limits.bytes => {
                return Err(format!("it printed more than {} MiB", limits.bytes >> 20));
            }
            Ok((Stream::Output, text)) => output = text,
            Ok((Stream::Error, text)) => error = text,
            Err(mpsc::RecvTimeoutError::Timeout) => return Err(timed_out()),
            Err(mpsc::RecvTimeoutError::Disconnected) => break,
        }
    }
    let mut interval = MIN_POLL_INTERVAL;
    loop {
        match resources().children.get_mut(&id).map(Child::try_wait) {
            Some(Ok(None)) => {}
            Some(Ok(status)) => {
                return Ok(Finished {
                    status,
                    output,
                    error,
                });
            }
            Some(Err(_)) | None => {
                return Ok(Finished {
                    status: None,
                    output,
                    error,
                });
            }
        }
        if Instant::now() >= deadline {
            return Err(timed_out());
        }
        std::thread::sleep(interval);
        interval = (interval * 2).min(MAX_POLL_INTERVAL);
    }
}

/// Reads a pipe and sends its content. Stops after `max + 1` bytes, which shows that the limit is
/// exceeded.
fn read_in_background(
    pipe: Option<impl Read + Send + 'static>,
    stream: Stream,
    max: u64,
    sender: &mpsc::Sender<(Stream, Vec<u8>)>,
) -> std::io::Result<()> {
    let Some(pipe) = pipe else { return Ok(()) };
    let sender = sender.clone();
    std::thread::Builder::new().spawn(move || {
        let mut text = Vec::new();
        let _ = pipe.take(max + 1).read_to_end(&mut text);
        let _ = sender.send((stream, text));
    })?;
    Ok(())
}

/// Cleans up and exits after SIGHUP, SIGINT and SIGTERM.
#[cfg(unix)]
pub fn handle_signals() {
    use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
    let Ok(mut signals) = signal_hook::iterator::Signals::new(std::iter::empty::<i32>()) else {
        return;
    };
    let handle = signals.handle();
    let thread = std::thread::Builder::new().spawn(move || {
        let Some(signal) = signals.forever().next() else {
            return;
        };
        let _guard = CLEANUP_LOCK.write().unwrap_or_else(PoisonError::into_inner);
        let mut resources = resources();
        for child in resources.children.values_mut() {
            let _ = child.kill();
            let _ = child.wait();
        }
        for folder in &resources.folders {
            let _ = std::fs::remove_dir_all(folder);
        }
        #[allow(clippy::exit, reason = "the other threads wait for the lock")]
        std::process::exit(128 + signal);
    });
    // Without the thread, signals must keep their default action, or nothing would end the plugin.
    if thread.is_ok() {
        for signal in [SIGHUP, SIGINT, SIGTERM] {
            let _ = handle.add_signal(signal);
        }
    }
}

/// Does nothing, because other operating systems end a console's child processes themselves.
#[cfg(not(unix))]
pub fn handle_signals() {}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    fn run_shell(script: &str, limits: Limits) -> String {
        match output_within(
            Command::new("/bin/sh").args(["-c", script]),
            Stdio::null(),
            None,
            limits,
        ) {
            Ok(output) => String::from_utf8_lossy(&output).into_owned(),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn ends_programs_that_take_too_long() {
        let limits = Limits {
            time: Duration::ZERO,
            ..LIMITS
        };
        let error = "`/bin/sh` was stopped: it did not finish within 0 seconds";
        assert_eq!(run_shell("exec sleep 1000", limits), error);
        // Closes its output, but does not exit.
        assert_eq!(run_shell("exec sleep 1000 >&- 2>&-", limits), error);
        assert!(resources().children.is_empty());
    }

    #[test]
    fn ends_programs_that_print_too_much() {
        let limits = Limits {
            bytes: 1 << 20,
            ..LIMITS
        };
        let error = "`/bin/sh` was stopped: it printed more than 1 MiB";
        assert_eq!(run_shell("exec yes", limits), error);
        assert_eq!(run_shell("exec yes >&2", limits), error);
        assert_eq!(run_shell("echo fine", limits), "fine\n");
    }
}
