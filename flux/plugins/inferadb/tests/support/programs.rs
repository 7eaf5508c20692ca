//! Finds the Go programs that the Makefile builds, and runs those that tests compare the plugin with. The unit tests use this file too.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::io::{Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

pub(crate) fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").canonicalize().unwrap()
}

/// Returns the path of a program. The Makefile sets a variable for each, such as `FLUX_ORACLE_CLI` for `flux-oracle`.
pub(crate) fn find(name: &str) -> Result<PathBuf, String> {
    let variable = format!("{}_CLI", name.to_uppercase().replace('-', "_"));
    let path = std::env::var_os(variable).map_or_else(|| repository().join(".build/bin").join(name), PathBuf::from);
    path.canonicalize()
        .ok()
        .filter(|path| path.is_file())
        .ok_or_else(|| format!("{} is missing: run `make .build/bin/{name}`", path.display()))
}

/// Like [`find`], but fails the test if the program is missing.
pub(crate) fn built(name: &str) -> PathBuf {
    find(name).unwrap()
}

/// Runs a program, and returns its standard output.
pub(crate) fn run(name: &str, arguments: &[&str], input: &str) -> String {
    let mut stdin = tempfile::tempfile().unwrap();
    stdin.write_all(input.as_bytes()).unwrap();
    stdin.rewind().unwrap();
    // Fewer garbage collections save a third of its time.
    let output = Command::new(built(name)).env("GOGC", "800").args(arguments).stdin(stdin).output().unwrap();
    assert!(output.status.success(), "{name} failed: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Returns an oracle's answer to each request. Each is one line of JSON.
pub(crate) fn ask(oracle: &str, requests: &[Value]) -> Vec<Value> {
    let lines: String = requests.iter().map(|request| format!("{request}\n")).collect();
    let answers: Vec<Value> = run(oracle, &[], &lines).lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(answers.len(), requests.len());
    answers
}
