//! Runs kubectl without the user's settings and clusters.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value as Json;

use crate::program;

/// kubectl with the credentials of one user of a server.
pub struct Kubectl {
    pub(super) options: Vec<String>,
}

impl Kubectl {
    /// Prepares a command. Spaces separate the arguments.
    pub fn command(&self, arguments: &str) -> Command {
        let mut kubectl = Command::new(program("kubectl"));
        kubectl
            .env_clear()
            .args(&self.options)
            .args(arguments.split(' '));
        kubectl
    }

    /// Returns the standard output, or the standard error if kubectl fails.
    pub fn run(&self, arguments: &str) -> Result<String, String> {
        finish(&mut self.command(arguments), "")
    }

    /// Runs a command whose last argument is a path.
    pub fn run_on(&self, arguments: &str, path: &Path) -> Result<String, String> {
        finish(self.command(arguments).arg(path), "")
    }

    /// Returns the object that a command prints.
    pub fn json(&self, arguments: &str) -> Json {
        self.run(&format!("{arguments} --output=json"))
            .unwrap()
            .parse()
            .unwrap()
    }

    /// Runs a command, such as `create`, for an object.
    pub fn send(&self, arguments: &str, object: &Json) -> Result<String, String> {
        finish(
            self.command(arguments).arg("--filename=-"),
            &object.to_string(),
        )
    }
}

fn finish(command: &mut Command, input: &str) -> Result<String, String> {
    let piped = command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = piped.stderr(Stdio::piped()).spawn().unwrap();
    child
        .stdin
        .take()
        .unwrap()
        .write_all(input.as_bytes())
        .unwrap();
    let output = child.wait_with_output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() {
        Ok(text(output.stdout))
    } else {
        Err(text(output.stderr))
    }
}
