//! The Python environment of the sandbox, in `.build/venv`.

pub(crate) mod fork_server;
mod scripts;

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use sandbox_core::hash::hex;
use tokio::process::Command;

pub use self::fork_server::share_servers;
pub use self::scripts::run_script;

/// Timeout for each command and script, and for another process that creates the environment.
pub(crate) const LIMIT: Duration = Duration::from_mins(10);

/// Error of creating or using the Python environment.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file or folder in `.build` cannot be read or written.
    #[error("cannot prepare `{}`: {source}", path.display())]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The cause.
        source: std::io::Error,
    },
    /// `python3` cannot be started.
    #[error("cannot run `python3` ({0}): install Python 3.15 or later with its `venv` module")]
    NoPython(std::io::Error),
    /// `python3 -m venv` or `pip install` failed.
    #[error("cannot create the Python environment: `{command}` failed: {output}")]
    Command {
        /// The command.
        command: String,
        /// Its last output.
        output: String,
    },
    /// `python3 -m venv` or `pip install` did not end in time.
    #[error("cannot create the Python environment: `{command}` did not end within {} s: check that \
         this machine reaches PyPI", LIMIT.as_secs())]
    Timeout {
        /// The command.
        command: String,
    },
    /// Another process is still creating the environment.
    #[error("another process is still creating the Python environment after {} s: stop it and try \
         again", LIMIT.as_secs())]
    Busy,
    /// One of the sandbox's Python programs does not start or respond.
    #[error("`{program}` does not respond: {source}")]
    Program {
        /// Its file name.
        program: &'static str,
        /// The cause.
        source: std::io::Error,
    },
    /// A script raised an exception, with this traceback.
    #[error("{0}")]
    Script(String),
}

/// Returns the folder with `requirements.txt` and the Python programs.
fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("moto")
}

/// Returns the Python interpreter of the environment. Creates or updates the environment first if
/// necessary, in one process at a time.
pub async fn interpreter() -> Result<PathBuf, Error> {
    let build = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../.build");
    let requirements = folder().join("requirements.txt");
    let hash = read(&requirements)?;
    let hash = hex(&hash);
    fs::create_dir_all(&build).map_err(|source| Error::Io {
        path: build.clone(),
        source,
    })?;
    let build = build.canonicalize().map_err(|source| Error::Io {
        path: build.clone(),
        source,
    })?;
    let venv = build.join("venv");
    let python = venv.join("bin/python");
    let marker = venv.join("requirements.sha256");

    let _lock = lock(&build.join("venv.lock")).await?;
    if fs::read_to_string(&marker).is_ok_and(|current| current == hash) {
        return Ok(python);
    }
    tracing::info!("Creating a Python environment in `{}`", venv.display());
    if venv.exists() {
        fs::remove_dir_all(&venv).map_err(|source| Error::Io {
            path: venv.clone(),
            source,
        })?;
    }
    run(Command::new("python3").arg("-m").arg("venv").arg(&venv)).await?;
    run(Command::new(&python)
        .args([
            "-m",
            "pip",
            "install",
            "--quiet",
            "--disable-pip-version-check",
            "--no-deps",
            "--require-hashes",
            "--requirement",
        ])
        .arg(&requirements)
        .env("PIP_CACHE_DIR", build.join("pip-cache")))
    .await?;
    fs::write(&marker, hash).map_err(|source| Error::Io {
        path: marker,
        source,
    })?;
    Ok(python)
}

fn read(path: &Path) -> Result<Vec<u8>, Error> {
    fs::read(path).map_err(|source| Error::Io {
        path: path.to_owned(),
        source,
    })
}

async fn lock(path: &Path) -> Result<File, Error> {
    let io = |source| Error::Io {
        path: path.to_owned(),
        source,
    };
    let file = File::create(path).map_err(io)?;
    let started = Instant::now();
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::Error(source)) => return Err(io(source)),
            Err(TryLockError::WouldBlock) if started.elapsed() > LIMIT => return Err(Error::Busy),
            Err(TryLockError::WouldBlock) => tokio::time::sleep(Duration::from_millis(100)).await,
        }
    }
}

async fn run(command: &mut Command) -> Result<(), Error> {
    let name = format!("{:?}", command.as_std());
    let running = command.stdin(Stdio::null()).kill_on_drop(true).output();
    let Ok(output) = tokio::time::timeout(LIMIT, running).await else {
        return Err(Error::Timeout { command: name });
    };
    let output = output.map_err(Error::NoPython)?;
    if output.status.success() {
        return Ok(());
    }
    let output = format!(
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
    let output: Vec<&str> = output.lines().rev().take(8).collect();
    Err(Error::Command {
        command: name,
        output: output.into_iter().rev().collect::<Vec<_>>().join("\n"),
    })
}
