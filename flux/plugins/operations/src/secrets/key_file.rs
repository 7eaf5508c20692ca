//! The files in which a user keeps their own keys.

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;

use inferadb_terminal::error::{Error, Result};
use user_files::Content;
use zeroize::Zeroizing;

use crate::clients::process::blocking;
use crate::output::secret::Secret;

/// Writes a key as the line of a new file that only the user can read.
pub(crate) async fn create(file: &Path, key: &Secret) -> Result<()> {
    let line = Zeroizing::new([key.expose(), "\n"].concat());
    let file = file.to_owned();
    blocking(move || {
        let folder = file.parent().unwrap_or(&file);
        (DirBuilder::new().recursive(true).mode(0o700).create(folder))
            .and_then(|()| user_files::create(&file, line.as_bytes(), Content::Secret))
            .map_err(|error| Error::file("write", &file, error))
    })
    .await
}
