//! Finds installed programs and their versions.

use std::path::{Path, PathBuf};
use std::process::Command;

use sha2::{Digest as _, Sha256};

use crate::cache::{Cache, hex};
use crate::error::{Error, Result};
use crate::program;

/// Returns the path in an environment variable, unless that is empty.
pub(crate) fn path_from_env(variable: &str) -> Option<PathBuf> {
    std::env::var_os(variable).filter(|value| !value.is_empty()).map(PathBuf::from)
}

/// Returns the first program with this name on `PATH`.
pub(crate) fn find_on_path(name: &str) -> Option<PathBuf> {
    std::env::split_paths(&std::env::var_os("PATH")?).map(|folder| folder.join(name)).find(|path| path.is_file())
}

/// Runs a program to get its version. The result is cached, since this takes as long as a small build. `advice` is part of the
/// error if the program does not start.
pub(crate) fn version_output(program: &Path, arguments: &[&str], advice: &'static str, cache: &Cache) -> Result<String> {
    let failed = |source| Error::Program { program: program.display().to_string(), source, advice };
    let meta = std::fs::metadata(program).map_err(failed)?;
    let modified = meta.modified().ok().and_then(|time| time.duration_since(std::time::UNIX_EPOCH).ok()).unwrap_or_default();
    let key = format!("version\0{}\0{}\0{}", program.display(), meta.len(), modified.as_nanos());
    let key = hex(&Sha256::digest(key.as_bytes()));
    if let Some(version) = cache.get(&key) {
        return Ok(version);
    }
    let output = program::output(Command::new(program).args(arguments))?;
    let version = String::from_utf8_lossy(&output).trim().to_owned();
    cache.put(&key, &version);
    Ok(version)
}
