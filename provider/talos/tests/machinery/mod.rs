//! Runs Talos' own Go library (`pkg/machinery`) in a child process.
//!
//! `make tools` builds one program for each supported version of the library. `TALOS_MACHINERY` names their folder.

#![allow(dead_code, reason = "each test program uses a different part")]

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use serde_json::{Value, json};

/// A running child process.
pub(crate) struct Machinery {
    child: Child,
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
    /// The version of the library, like `v1.13.9`.
    pub(crate) version: String,
}

impl Machinery {
    fn start(program: &Path) -> Self {
        let mut child = Command::new(program)
            // Fewer garbage collections save a third of its time.
            .env("GOGC", "800")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap_or_else(|error| panic!("{}: {error}", program.display()));
        let stdin = child.stdin.take().unwrap();
        let stdout = BufReader::new(child.stdout.take().unwrap());
        let mut machinery = Self { child, stdin, stdout, version: String::new() };
        let response = machinery.request(&json!({"op": "version"})).unwrap();
        response["version"].as_str().unwrap().clone_into(&mut machinery.version);
        machinery
    }

    /// Starts all programs, the newest version last. Reports `test` as skipped if there are none.
    pub(crate) fn all(test: &str) -> Vec<Self> {
        let programs = std::env::var_os("TALOS_MACHINERY").and_then(|folder| std::fs::read_dir(folder).ok());
        let mut all: Vec<_> = programs.into_iter().flatten().map(|program| Self::start(&program.unwrap().path())).collect();
        all.sort_by_key(Self::minor);
        if all.is_empty() {
            // stderr is not captured, so that `make test` can count skipped tests.
            let _ = writeln!(std::io::stderr(), "skipped: {test}: TALOS_MACHINERY names no programs, which `make unit` does");
        }
        all
    }

    /// Returns the minor version of the library.
    pub(crate) fn minor(&self) -> u16 {
        self.version.split('.').nth(1).unwrap().parse().unwrap()
    }

    /// Sends a request. Returns the error message if the library rejects it.
    pub(crate) fn request(&mut self, request: &Value) -> Result<Value, String> {
        writeln!(self.stdin, "{request}").unwrap();
        let mut line = String::new();
        self.stdout.read_line(&mut line).unwrap();
        let response: Value = serde_json::from_str(&line).unwrap();
        if response["ok"] == true { Ok(response) } else { Err(response["error"].as_str().unwrap_or_default().to_owned()) }
    }

    /// Parses and validates a config like a cloud node. Returns it in Talos' encoding.
    pub(crate) fn load(&mut self, config: &str) -> Result<String, String> {
        let response = self.request(&json!({"op": "load", "config": config}))?;
        Ok(response["config"].as_str().unwrap().to_owned())
    }

    /// Applies patches to a config. Returns it in Talos' encoding.
    pub(crate) fn patch(&mut self, config: &str, patches: &[&str]) -> Result<String, String> {
        let response = self.request(&json!({"op": "patch", "config": config, "patches": patches}))?;
        Ok(response["config"].as_str().unwrap().to_owned())
    }
}

impl Drop for Machinery {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
