//! Runs Talos' own Go library (`pkg/machinery`) in a child process.
//!
//! There is one program for each supported version of the library.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use serde_json::{Value, json};

/// A running child process.
pub struct Machinery {
    child: Child,
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
    /// The version of the library, like `v1.13.9`.
    pub version: String,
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
        let mut machinery = Self {
            child,
            stdin,
            stdout,
            version: String::new(),
        };
        let response = machinery.request(&json!({"op": "version"})).unwrap();
        response["version"]
            .as_str()
            .unwrap()
            .clone_into(&mut machinery.version);
        machinery
    }

    /// Starts all programs, the newest version last.
    pub fn all() -> Vec<Self> {
        let programs = crate::folders::entries(&crate::tool("machinery", "machinery"));
        let mut all: Vec<_> = programs
            .iter()
            .map(|program| Self::start(program))
            .collect();
        assert!(
            !all.is_empty(),
            ".build/machinery is empty. Run `cargo xtask tools machinery`."
        );
        all.sort_by_key(Self::minor);
        all
    }

    /// Starts the program of the newest version.
    pub fn newest() -> Self {
        Self::all().pop().unwrap()
    }

    /// Returns the minor version of the library.
    pub fn minor(&self) -> u16 {
        self.version.split('.').nth(1).unwrap().parse().unwrap()
    }

    /// Returns the secrets of a cluster. All tests share them, because their RSA key takes the
    /// library seconds.
    pub fn secrets(&mut self) -> Value {
        let folder = crate::repository().join(format!(".build/test-secrets/{}", self.minor()));
        crate::cached(
            &folder,
            &[crate::tool("machinery", "machinery")],
            |folder| {
                let response = self
                    .request(&json!({"op": "secrets", "contract": "v1.8"}))
                    .unwrap();
                std::fs::write(folder.join("secrets.json"), response["secrets"].to_string())
                    .unwrap();
            },
        );
        std::fs::read_to_string(folder.join("secrets.json"))
            .unwrap()
            .parse()
            .unwrap()
    }

    /// Sends a request. Returns the error message if the library rejects it.
    pub fn request(&mut self, request: &Value) -> Result<Value, String> {
        writeln!(self.stdin, "{request}").unwrap();
        let mut line = String::new();
        self.stdout.read_line(&mut line).unwrap();
        let response: Value = serde_json::from_str(&line).unwrap();
        if response["ok"] == true {
            Ok(response)
        } else {
            Err(response["error"].as_str().unwrap_or_default().to_owned())
        }
    }

    /// Parses and validates a config like a cloud node. Returns it in Talos' encoding.
    pub fn load(&mut self, config: &str) -> Result<String, String> {
        let response = self.request(&json!({"op": "load", "config": config}))?;
        Ok(response["config"].as_str().unwrap().to_owned())
    }

    /// Applies patches to a config. Returns it in Talos' encoding.
    pub fn patch(&mut self, config: &str, patches: &[&str]) -> Result<String, String> {
        let response =
            self.request(&json!({"op": "patch", "config": config, "patches": patches}))?;
        Ok(response["config"].as_str().unwrap().to_owned())
    }
}

impl Drop for Machinery {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
