//! The files that the containers of a pod share.

use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context as _, Result};
use tokio::fs;

/// Returns the content of a file without the space around it, or `None` if it does not exist.
pub(crate) async fn read(path: impl AsRef<Path>) -> Result<Option<String>> {
    let path = path.as_ref();
    match fs::read_to_string(path).await {
        Ok(text) => Ok(Some(text.trim().to_owned())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| format!("cannot read {}", path.display())),
    }
}

/// Replaces a file in one step.
pub(crate) async fn publish(path: &Path, content: &str) -> Result<()> {
    let new = path.with_added_extension("new");
    let replace = async {
        fs::write(&new, content).await?;
        fs::rename(&new, path).await
    };
    let result = replace.await;
    result.with_context(|| format!("cannot write {}", path.display()))
}
