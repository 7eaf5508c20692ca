//! The files that the containers of a DR agent's pod share.

use std::path::PathBuf;

use anyhow::Result;

use crate::context::files;

/// The cluster file of the own database.
pub(crate) const LOCAL: &str = "local.cluster";
/// The cluster file of the active region's database.
pub(crate) const REMOTE: &str = "remote.cluster";
/// A copy of [`REMOTE`] while agents may copy from there, and otherwise empty.
pub(crate) const SOURCE: &str = "source.cluster";
/// A copy of [`REMOTE`] while agents may copy to there, and otherwise empty.
pub(crate) const DESTINATION: &str = "destination.cluster";
/// When the last successful check began, in milliseconds since 1970.
pub(crate) const CHECKED: &str = "checked";
/// The containers mount it as `/etc/hosts`.
pub(crate) const HOSTS: &str = "hosts";

pub(crate) struct Folder(pub(crate) PathBuf);

impl Folder {
    pub(crate) fn path(&self, name: &str) -> String {
        self.0.join(name).to_string_lossy().into_owned()
    }

    /// An empty file counts as missing.
    pub(crate) async fn read(&self, name: &str) -> Result<Option<String>> {
        let content = files::read(self.0.join(name)).await?;
        Ok(content.filter(|content| !content.is_empty()))
    }

    pub(crate) async fn publish(&self, name: &str, content: &str) -> Result<()> {
        files::publish(&self.0.join(name), content).await
    }
}
