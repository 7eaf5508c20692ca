//! Writes the files that `failover`, `apply` and `upgrade` decide.

use std::path::Path;

use inferadb_environment::{Environment, GeneratedFile, Observed, Step};
use inferadb_terminal::error::Result;

/// Writes the files that differ, and returns their paths.
pub(crate) fn write_changed(
    root: &Path,
    files: impl IntoIterator<Item = GeneratedFile>,
) -> Result<Vec<String>> {
    files
        .into_iter()
        .filter(|file| file.stale_line.is_some())
        .map(|file| Ok(file.write(root).map(|()| file.path)?))
        .collect()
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
        let mut environment = Environment::open(root, &name)?;
        for step in &steps {
            environment.take(step, only.as_deref(), observed.as_ref());
        }
        Ok(environment.write(root)?)
    }
}
