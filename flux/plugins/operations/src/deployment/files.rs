//! Writes the files that `failover`, `apply` and `upgrade` decide.

use std::path::Path;

use inferadb_environment::{Environment, GeneratedFile, Observed, Step, WriteLock};
use inferadb_terminal::error::Result;

use crate::clients::process::blocking;

/// Waits until no other command changes the repository's files.
pub(crate) async fn lock_files(root: &Path) -> Result<WriteLock> {
    let root = root.to_owned();
    blocking(move || Ok(WriteLock::take(&root)?)).await
}

/// Writes the files that differ, and returns their paths.
pub(crate) fn write_changed(
    root: &Path,
    files: impl IntoIterator<Item = GeneratedFile>,
) -> Result<Vec<String>> {
    Ok(GeneratedFile::write_all(root, files)?)
}

/// Returns the edit that records steps of `apply`, and gives Flux their result.
pub(crate) fn take_steps(
    environment: &str,
    steps: &[Step],
    only: Option<&str>,
    observed: Option<Observed>,
) -> impl FnOnce(&Path) -> Result<Vec<String>> + Send + use<> {
    let name = environment.to_owned();
    let steps = steps.to_vec();
    let only = only.map(str::to_owned);
    move |root| {
        let _lock = WriteLock::take(root)?;
        let mut environment = Environment::open(root, &name)?;
        for step in &steps {
            environment.take(step, only.as_deref(), observed.as_ref());
        }
        // The other regions may have only changes left that need no step.
        Ok(environment.followed().write(root)?)
    }
}
