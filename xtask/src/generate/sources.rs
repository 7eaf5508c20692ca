//! Reads the YAML files that others are generated from.

use anyhow::{Context as _, Result};
use serde::de::DeserializeOwned;
use xshell::Shell;

/// Returns the files of a folder in order, each with its name without `.yaml`.
pub(super) fn read<T: DeserializeOwned>(sh: &Shell, folder: &str) -> Result<Vec<(String, T)>> {
    let mut sources = Vec::new();
    for path in sh.read_dir(folder)? {
        let invalid = || format!("{} is invalid", path.display());
        let name = path.file_stem().with_context(invalid)?;
        let source = serde_saphyr::from_str(&sh.read_file(&path)?).with_context(invalid)?;
        sources.push((name.to_string_lossy().into_owned(), source));
    }
    Ok(sources)
}
