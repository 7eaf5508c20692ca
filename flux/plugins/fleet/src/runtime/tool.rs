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
    /// Whether it only starts with the user's `PATH` and `HOME`.
    needs_shell: bool,
}

impl Tool {
    /// Returns a program with what it prints for `version_arguments`. It is confined if it works
    /// that way, which a wrapper script does not. The result is cached, since this takes as long as
    /// a small build. `advice` is part of the error if the program does not work.
    pub(crate) fn probe(
        path: &Path,
        version_arguments: &[&str],
        advice: &'static str,
        cache: &Cache,
    ) -> Result<(Self, String)> {
        let path = &process::behind_shim(path).unwrap_or_else(|| path.to_owned());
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
        let key = |tool: &Tool| hex::encode(Sha256::digest(format!("{program}\0{tool:?}")));
        // From the most isolated to the least.
        let [confined, isolated, wrapper] = [
            (Confinement::Landlock, false),
            (Confinement::None, false),
            (Confinement::None, true),
        ]
        .map(|(confinement, needs_shell)| Tool {
            path: path.clone(),
            confinement,
            needs_shell,
        });
        for tool in [&confined, &isolated, &wrapper] {
            if let Some(version) = cache.get(&key(tool)) {
                return Ok((tool.clone(), version));
            }
        }
        let scratch = Scratch::new()?;
        let run = |tool: Tool| {
            let output = tool.run(&scratch, |command| command.args(version_arguments))?;
            let version = String::from_utf8_lossy(&output).trim().to_owned();
            cache.put(&key(&tool), &version);
            Ok((tool, version))
        };
        run(confined)
            .or_else(|_: Error| run(isolated))
            .or_else(|_| run(wrapper))
            .map_err(|error| match error {
                Error::Process(ProcessError::Failed { .. }) => Error::Usage(format!(
                    "{}. A shim or wrapper runs outside of the repository, and gets few \
                     variables. {advice}",
                    error.to_string().trim_end_matches('.')
                )),
                other => other,
            })
    }

    /// Runs the program on the files of a temporary folder, and returns its standard output. It
    /// gets none of the user's tokens, and reaches no proxy. Unless it is a wrapper that needs to,
    /// it finds no other program.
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
        if self.needs_shell {
            process::use_shell_environment(&mut command);
        }
        command.envs(
            ["HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"]
                .map(|name| (name, "http://127.0.0.1:1")),
        );
        let readable = (self.confinement == Confinement::Landlock).then(|| scratch.path());
        Ok(process::output(configure(&mut command), readable)?)
    }
}
