//! Runs the Go programs that tests compare our results with.

use std::io::{Seek as _, Write as _};
use std::process::Command;

use serde_json::Value;

use crate::program;

/// Runs a [`program`], and returns its standard output.
pub fn run(name: &str, arguments: &[&str], input: &str) -> String {
    let mut stdin = tempfile::tempfile().unwrap();
    stdin.write_all(input.as_bytes()).unwrap();
    stdin.rewind().unwrap();
    // Fewer garbage collections save a third of its time.
    let output = Command::new(program(name))
        .env("GOGC", "800")
        .args(arguments)
        .stdin(stdin)
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{name} failed: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).unwrap()
}

/// Returns an oracle's answer to each request. Each is one line of JSON.
pub fn ask(oracle: &str, requests: &[Value]) -> Vec<Value> {
    let lines: String = requests
        .iter()
        .map(|request| format!("{request}\n"))
        .collect();
    let answers: Vec<Value> = run(oracle, &[], &lines)
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    assert_eq!(answers.len(), requests.len());
    answers
}
