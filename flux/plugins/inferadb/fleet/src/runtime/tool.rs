//! Runs kustomize and helm without the user's environment, and confined if possible.

use std::path::{Path, PathBuf};
use std::process::Command;

use inferadb_terminal::process::confinement::{self, Confinement};
use inferadb_terminal::process::{self, ProcessError, Scratch};
use sha2::{Digest as _, Sha256};

use crate::error::{Error, Result};
use crate::runtime::cache::Cache;

/// A program that processes files of the repository, such as kustomize.
#[derive(Clone, Debug)]
pub(crate) struct Tool {
    pub(crate) path: PathBuf,
    pub(crate) confinement: Confinement,
}

impl Tool {
    /// Returns a program with what it prints for `version_arguments`. It is confined if it works
    /// that way, which a wrapper script does not. The result is cached, since this takes as long as
    /// a small build. `advice` is part of the error if the program does not exist.
    pub(crate) fn probe(
        path: &Path,
        version_arguments: &[&str],
        advice: &'static str,
        cache: &Cache,
    ) -> Result<(Self, String)> {
        let failed = |source| ProcessError::Start {
            program: path.display().to_string(),
            source,
            advice,
        };
        let meta = std::fs::metadata(path).map_err(failed)?;
        let modified = meta
            .modified()
            .ok()
            .and_then(|time| time.duration_since(std::time::UNIX_EPOCH).ok())
            .unwrap_or_default();
        let program = format!(
            "version\0{}\0{}\0{}\0{}",
            path.display(),
            meta.len(),
            modified.as_nanos(),
            confinement::is_supported()
        );
        let key = |confinement: Confinement| {
            hex::encode(Sha256::digest(format!("{program}\0{confinement:?}")))
        };
        let tool = |confinement| Tool {
            path: path.to_owned(),
            confinement,
        };
        for confinement in [Confinement::Landlock, Confinement::None] {
            if let Some(version) = cache.get(&key(confinement)) {
                return Ok((tool(confinement), version));
            }
        }
        let scratch = Scratch::new()?;
        let run = |confinement| {
            let tool = tool(confinement);
            let output = tool.run(&scratch, |command| command.args(version_arguments))?;
            let version = String::from_utf8_lossy(&output).trim().to_owned();
            cache.put(&key(confinement), &version);
            Ok((tool, version))
        };
        run(Confinement::Landlock).or_else(|_: Error| run(Confinement::None))
    }

    /// Runs the program in a temporary folder, and returns its standard output. It gets none of the
    /// user's variables, finds no other program, and reaches no proxy.
    pub(crate) fn run(
        &self,
        scratch: &Scratch,
        configure: impl FnOnce(&mut Command) -> &mut Command,
    ) -> Result<Vec<u8>> {
        let mut command = Command::new(&self.path);
        command
            .current_dir(scratch.path())
            .env_clear()
            .env("PATH", "")
            .env("HOME", scratch.path());
        command.envs(
            ["HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"]
                .map(|name| (name, "http://127.0.0.1:1")),
        );
        let readable = (self.confinement == Confinement::Landlock).then(|| scratch.path());
        Ok(process::output(configure(&mut command), readable)?)
    }
}
