//! Writes the files that `failover`, `apply` and `upgrade` decide.

use std::path::Path;

use inferadb_environment::{Environment, GeneratedFile};
use inferadb_terminal::error::Result;

use crate::inventory::Cluster;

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

/// Returns the edit that moves a cluster to the release of its region.
pub(crate) fn advance_release(
    cluster: &Cluster,
) -> impl FnOnce(&Path) -> Result<Vec<String>> + Send + use<> {
    let Cluster {
        environment: name,
        region,
        ..
    } = cluster.clone();
    move |root| {
        let environment = Environment::open(root, &name)?;
        let mut paths = write_changed(
            root,
            environment.with_applied(environment.region(&region)?)?,
        )?;
        // This deletes the files that only the earlier release had.
        paths.extend(Environment::open(root, &name)?.write(root)?);
        Ok(paths)
    }
}
