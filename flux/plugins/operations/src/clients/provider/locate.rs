//! Finds the provider's binary.

use std::path::PathBuf;

use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};

const NAME: &str = "terraform-provider-inferadb";
const VARIABLE: &str = "INFERADB_PROVIDER";

/// Returns `$INFERADB_PROVIDER`, or else the binary next to this program or on `PATH`.
pub(super) fn locate() -> Result<PathBuf> {
    if let Some(path) = inferadb_terminal::process::path_from_env(VARIABLE) {
        return std::path::absolute(&path)
            .ok()
            .filter(|path| path.is_file())
            .ok_or_else(|| {
                Error::new(format!("`{}` is not a file", path.display()))
                    .next(format!("Correct or unset `{VARIABLE}`."))
            });
    }
    let beside = std::env::current_exe()
        .and_then(std::fs::canonicalize)
        .ok()
        .map(|program| program.with_file_name(NAME));
    let found = beside
        .filter(|path| path.is_file())
        .or_else(|| inferadb_terminal::process::find_on_path(NAME));
    found.ok_or_else(|| {
        Error::new(format!("cannot find `{NAME}`")).next(format!(
            "Install it as {PAGES}/docs/deploy/install.md describes, or set `{VARIABLE}` to the \
             binary."
        ))
    })
}
