//! Talos' own config library, in a child process.
//!
//! `acceptance-tests/oracles/machinery` builds a program for each of the newest minor versions,
//! into `.build/machinery`. Nodes with an older Talos use none of them, because the messages
//! differ.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::DirEntry;
use std::io::{BufRead, BufReader, Error, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};

use serde_json::{Value, json};

use super::{ConfigError, MachineConfig};
use crate::nodes::versions;

/// The oldest minor version of Talos that has a program.
const OLDEST_MINOR: u32 = 13;

struct Process {
    child: Child,
    requests: ChildStdin,
    responses: BufReader<ChildStdout>,
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// One version of the library. A single process serves all requests.
#[derive(Clone)]
struct Machinery {
    program: PathBuf,
    process: Arc<Mutex<Option<Process>>>,
}

impl Machinery {
    fn start(&self) -> std::io::Result<Process> {
        let mut child = Command::new(&self.program)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let missing = || Error::from(ErrorKind::BrokenPipe);
        let requests = child.stdin.take().ok_or_else(missing)?;
        let responses = BufReader::new(child.stdout.take().ok_or_else(missing)?);
        Ok(Process {
            child,
            requests,
            responses,
        })
    }

    fn call(&self, request: &Value) -> std::io::Result<Value> {
        let mut running = self.process.lock().unwrap_or_else(PoisonError::into_inner);
        if running.is_none() {
            *running = Some(self.start()?);
        }
        let Some(process) = running.as_mut() else {
            return Err(ErrorKind::BrokenPipe.into());
        };
        let mut line = String::new();
        let sent = writeln!(process.requests, "{request}")
            .and_then(|()| process.responses.read_line(&mut line));
        let response = sent.and_then(|_| serde_json::from_str(&line).map_err(Error::from));
        if response.is_err() {
            *running = None;
        }
        response
    }

    /// Loads and validates a config like a cloud instance.
    async fn load(&self, config: &[u8]) -> std::io::Result<Result<(), ConfigError>> {
        let request = json!({"op": "load", "config": String::from_utf8_lossy(config)});
        let machinery = self.clone();
        let response = tokio::task::spawn_blocking(move || machinery.call(&request))
            .await
            .map_err(Error::other)??;
        if response["ok"] == true {
            return Ok(Ok(()));
        }
        let message = response["error"].as_str().unwrap_or_default().to_owned();
        let (first, rest) = message.split_once('\n').unwrap_or((&message, ""));
        let is_validation =
            first.ends_with("error occurred:") || first.ends_with("errors occurred:");
        Ok(Err(if is_validation {
            ConfigError::Invalid(
                rest.lines()
                    .filter_map(|line| line.trim().strip_prefix("* "))
                    .map(str::to_owned)
                    .collect(),
            )
        } else {
            ConfigError::Parse(message)
        }))
    }
}

/// The available versions of the library, by minor version.
pub(crate) struct Libraries {
    versions: BTreeMap<u32, Machinery>,
    failures: Mutex<BTreeSet<String>>,
}

impl Libraries {
    /// Finds the programs that are built. The quickstart has none, because it does not need Go.
    pub(crate) fn find() -> Self {
        let programs = std::fs::read_dir(
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../.build/machinery"),
        );
        let programs = programs.into_iter().flatten().flatten();
        let library = |program: DirEntry| {
            let minor = versions::minor(&program.file_name().to_string_lossy());
            (
                minor,
                Machinery {
                    program: program.path(),
                    process: Arc::default(),
                },
            )
        };
        Self {
            versions: programs.map(library).collect(),
            failures: Mutex::default(),
        }
    }

    /// Returns why configs were not checked by the library that should have checked them.
    pub(crate) fn failures(&self) -> BTreeSet<String> {
        self.failures
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    /// Loads a config like a node with this version of Talos: with Talos' own library if it is
    /// available.
    pub(crate) async fn load(
        &self,
        talos: &str,
        bytes: &[u8],
    ) -> Result<MachineConfig, ConfigError> {
        if test_support::is_withheld("machinery") {
            return MachineConfig::load(bytes);
        }
        let minor = versions::minor(talos);
        let cause = match self.versions.get(&minor) {
            Some(machinery) => match machinery.load(bytes).await {
                Ok(verdict) => return verdict.and_then(|()| MachineConfig::parse(bytes)),
                Err(error) => error.to_string(),
            },
            None if minor < OLDEST_MINOR => return MachineConfig::load(bytes),
            None => "it is missing. Run `cargo xtask tools machinery`".to_owned(),
        };
        let failure = format!("the library of Talos {talos} has not checked a config: {cause}");
        self.failures
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(failure);
        MachineConfig::load(bytes)
    }
}
