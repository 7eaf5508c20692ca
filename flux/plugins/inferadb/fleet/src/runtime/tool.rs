//! Finds and runs installed programs. They come from an option, a variable or `PATH`, and never
//! from the repository.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use sha2::{Digest as _, Sha256};

use crate::cache::{Cache, hex};
use crate::confinement::{self, Confinement};
use crate::error::{Error, Result};
use crate::program::{self, Scratch};

/// Returns the path in an environment variable, unless that is empty.
pub fn path_from_env(variable: &str) -> Option<PathBuf> {
    std::env::var_os(variable)
        .filter(|value| !value.is_empty())
        .map(PathBuf::from)
}

/// Returns the folders of `PATH`, without relative ones: the current folder is usually the
/// repository.
pub(crate) fn search_path() -> Vec<PathBuf> {
    std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default())
        .filter(|folder| folder.is_absolute())
        .collect()
}

/// Returns the first program with this name on `PATH`.
pub fn find_on_path(name: impl AsRef<Path>) -> Option<PathBuf> {
    let mut name = OsString::from(name.as_ref());
    if Path::new(&name).extension().is_none() {
        name.push(std::env::consts::EXE_SUFFIX);
    }
    search_path()
        .into_iter()
        .map(|folder| folder.join(&name))
        .find(|path| path.is_file())
}

/// Returns the program that the user has `chosen` or set in `variable`, or else `name`. As in a
/// shell, a name without a folder is looked up on `PATH`. Returns `None` if the user has named no
/// program and `name` is not installed.
pub(crate) fn find(
    name: &str,
    chosen: Option<&Path>,
    variable: &str,
    advice: &'static str,
) -> Result<Option<PathBuf>> {
    let Some(chosen) = chosen
        .map(Path::to_owned)
        .or_else(|| path_from_env(variable))
    else {
        return Ok(find_on_path(name));
    };
    let path = if chosen.components().count() > 1 {
        std::path::absolute(&chosen)
    } else {
        find_on_path(&chosen).ok_or_else(|| std::io::Error::other("it is not on PATH"))
    };
    path.map(Some).map_err(|source| Error::Program {
        program: chosen.display().to_string(),
        source,
        advice,
    })
}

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
        let failed = |source| Error::Program {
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
        let key =
            |confinement: Confinement| hex(&Sha256::digest(format!("{program}\0{confinement:?}")));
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
        program::output(configure(&mut command), readable)
    }
}
