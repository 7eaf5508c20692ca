//! The file that says that somebody has exported the secrets of an environment. It is in Git, so
//! that the whole team knows.

use std::path::Path;

use inferadb_terminal::error::{Error, Result};
use time::OffsetDateTime;
use user_files::Content;

use crate::clients::inventory::Cluster;
use crate::clients::process::blocking;
use crate::output::duration::format_time;

pub(crate) fn path(environment: &str) -> String {
    format!("environments/{environment}.exported")
}

pub(crate) async fn write(root: &Path, environment: &str) -> Result<()> {
    let file = root.join(path(environment));
    let text = format!(
        "`flux inferadb secrets export` last ran at {}.\n",
        format_time(OffsetDateTime::now_utc())
    );
    blocking(move || {
        (file.parent().map_or(Ok(()), std::fs::create_dir_all))
            .and_then(|()| user_files::replace(&file, text.as_bytes(), Content::Ordinary))
            .map_err(|error| Error::file("write", &file, error))
    })
    .await
}

/// Returns the next step, if a cluster has backups whose master key was never exported.
pub(crate) async fn advice(root: &Path, cluster: &Cluster) -> Option<String> {
    let name = &cluster.environment;
    let is_exported = tokio::fs::try_exists(root.join(path(name))).await;
    let has_master_key = cluster.has_inferadb() && cluster.backup_bucket().is_some();
    // The module `platform` keeps the key outside of its clusters, where `secrets` does not look.
    (cluster.is_in_git() && has_master_key && !is_exported.unwrap_or(false)).then(|| {
        format!(
            "Without its master key, no backup can be used. Run `flux inferadb secrets export \
             {name} --recipient KEY --file FILE`"
        )
    })
}
