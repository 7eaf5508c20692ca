//! Finds installed programs. They come from an option, a variable or `PATH`, and never from the
//! repository.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use is_executable::is_executable;

use super::error::{ProcessError, Result};

/// Returns the path in an environment variable, unless that is empty.
pub fn path_from_env(variable: &str) -> Option<PathBuf> {
    std::env::var_os(variable)
        .filter(|value| !value.is_empty())
        .map(PathBuf::from)
}

/// Returns the folders of `PATH`, without relative ones: the current folder is usually the
/// repository.
pub fn search_path() -> Vec<PathBuf> {
    std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default())
        .filter(|folder| folder.is_absolute())
        .collect()
}

/// Returns the first program with this name on `PATH`. Like a shell, it skips files that are not
/// executable.
pub fn find_on_path(name: impl AsRef<Path>) -> Option<PathBuf> {
    let mut name = OsString::from(name.as_ref());
    if Path::new(&name).extension().is_none() {
        name.push(std::env::consts::EXE_SUFFIX);
    }
    search_path()
        .into_iter()
        .map(|folder| folder.join(&name))
        .find(|path| is_executable(path))
}

/// Returns the program that the user has `chosen` or set in `variable`, or else `name`. As in a
/// shell, a name without a folder is looked up on `PATH`. Returns `None` if the user has named no
/// program and `name` is not installed.
pub fn find(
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
    path.map(Some).map_err(|source| ProcessError::Start {
        program: chosen.display().to_string(),
        source,
        advice,
    })
}
