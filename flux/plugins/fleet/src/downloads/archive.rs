//! Unpacks archives into memory. Nothing of them is written to disk, so their paths and links
//! cannot lead anywhere.

use std::io::Read as _;

use flate2::read::GzDecoder;

use crate::error::Error;
use crate::http::failed;
use crate::repository::git::is_valid_path;
use crate::repository::tree::Tree;

/// Fails if the content has `max_bytes` or more.
pub(crate) fn decompress(archive: &[u8], max_bytes: u64) -> std::io::Result<Vec<u8>> {
    let mut content = Vec::new();
    // Reading to the end verifies the checksum.
    let mut limited = GzDecoder::new(archive).take(max_bytes);
    limited.read_to_end(&mut content)?;
    if limited.limit() == 0 {
        return Err(std::io::ErrorKind::FileTooLarge.into());
    }
    Ok(content)
}

/// Returns the regular files of a tar archive.
pub(crate) fn files(tar: &[u8]) -> std::io::Result<Tree> {
    let mut files = Vec::new();
    for entry in tar::Archive::new(tar).entries()? {
        let mut entry = entry?;
        let path = entry
            .path()?
            .to_string_lossy()
            .trim_start_matches("./")
            .to_owned();
        if entry.header().entry_type().is_file() && is_valid_path(&path) {
            let mut content = Vec::new();
            entry.read_to_end(&mut content)?;
            files.push((path, content));
        }
    }
    Ok(Tree::from_memory(files))
}

pub(super) fn invalid(url: &str, error: &std::io::Error) -> Error {
    failed(url, &format!("invalid archive: {error}"))
}
