//! The transcript of a command, and `--verbose`. Both get the plugin's `tracing` events, redacted.
//!
//! The first defense is what is never logged: the environment, input and output of local programs,
//! the bodies of Secrets, and the events of libraries.

use std::fs::{DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{SCREEN, escape_lines, print_warning};
use time::OffsetDateTime;
use tracing::level_filters::LevelFilter;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::{Layer, Registry, fmt};

use crate::output::duration::format_time;
use crate::output::secret;
use crate::secrets::redaction::Redactor;

/// The log of this process.
pub struct Log {
    transcript: Option<PathBuf>,
}

impl Log {
    /// Starts the log. A command with a `transcript_name` gets a file. A full disk must not stop a
    /// failover, so problems are only warnings.
    pub fn start(is_verbose: bool, transcript_name: Option<&str>, arguments: &[String]) -> Self {
        let ours = Targets::new().with_target("inferadb", LevelFilter::DEBUG);
        let mut layers = Vec::new();
        let mut transcript = None;
        match transcript_name.map(create_transcript) {
            Some(Ok((path, file))) => {
                layers.push(layer(file, ours.clone()));
                transcript = Some(path);
            }
            Some(Err(error)) => print_warning(&format!(
                "this run has no transcript: {error}. Set `XDG_STATE_HOME` to a folder for it."
            )),
            None => {}
        }
        if is_verbose {
            layers.push(layer(
                io::stderr(),
                ours.with_target(SCREEN, LevelFilter::OFF),
            ));
        }
        if !layers.is_empty() {
            // It only fails if a log has been started already.
            let _ = tracing::subscriber::set_global_default(Registry::default().with(layers));
        }
        tracing::debug!(
            "flux inferadb {} (v{})",
            arguments.join(" "),
            env!("CARGO_PKG_VERSION")
        );
        Self { transcript }
    }

    pub(crate) fn transcript(&self) -> Option<&Path> {
        self.transcript.as_deref()
    }
}

/// The folder is outside the repository, so that nobody commits a transcript.
pub(crate) fn transcript_folder() -> Result<PathBuf> {
    let state = inferadb_terminal::process::path_from_env("XDG_STATE_HOME")
        .or_else(|| Some(std::env::home_dir()?.join(".local/state")))
        .ok_or_else(|| Error::new("cannot find your home folder"))?;
    Ok(state.join("flux-inferadb"))
}

fn create_transcript(name: &str) -> Result<(PathBuf, File)> {
    let folder = transcript_folder()?;
    let time = format_time(OffsetDateTime::now_utc()).replace(['-', ':'], "");
    let path = folder.join(format!("{time}-{name}-{}.log", std::process::id()));
    let file = DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(&folder)
        .and_then(|()| {
            File::options()
                .write(true)
                .create_new(true)
                .mode(0o600)
                .open(&path)
        })
        .map_err(|error| Error::file("write", &path, error))?;
    Ok((path, file))
}

fn layer(
    output: impl Write + Send + 'static,
    targets: Targets,
) -> Box<dyn Layer<Registry> + Send + Sync> {
    // The default format would escape colors before the redactor can recognize them.
    let fields = fmt::format::debug_fn(|writer, _, value| write!(writer, "{value:?} "));
    fmt::layer()
        .fmt_fields(fields)
        .with_ansi(false)
        .with_target(false)
        .with_writer(Mutex::new(Redacting {
            output,
            redactor: None,
        }))
        .with_filter(targets)
        .boxed()
}

/// Gets each event in one call, and passes it on at once, so that a kill loses nothing.
struct Redacting<W> {
    output: W,
    /// The redactor, and the number of secrets that it was built for.
    redactor: Option<(Redactor, usize)>,
}

impl<W: Write> Write for Redacting<W> {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        let secrets = secret::concealed();
        let redactor = match self.redactor.take() {
            Some((redactor, known)) if known == secrets.len() => redactor,
            _ => Redactor::for_process(&secrets).map_err(io::Error::other)?,
        };
        let text = redactor.text(String::from_utf8_lossy(event).trim_end());
        self.redactor = Some((redactor, secrets.len()));
        // Indented, so that an answer cannot pass for an event.
        let lines = escape_lines(&text).replace('\n', "\n    ") + "\n";
        self.output.write_all(lines.as_bytes())?;
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.output.flush()
    }
}
