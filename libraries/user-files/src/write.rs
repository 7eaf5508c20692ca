//! Writes a file in one step. After a kill or a full disk, the file has its old or its new content.

use std::io::{self, Write as _};
use std::path::Path;

use tempfile::NamedTempFile;

/// What a file contains. That decides who can read the file, and what a power failure may lose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// The file keeps its permissions, and a new file gets the usual ones.
    Ordinary,
    /// Only the user can read the file.
    Secret,
    /// Only the user can read the file, and nothing waits for the disk.
    Cached,
}

/// Creates or replaces a file in an existing folder. It replaces a link, and not the link's target.
pub fn replace(path: &Path, bytes: &[u8], content: Content) -> io::Result<()> {
    beside(path, bytes, content)?.persist(path)?;
    Ok(())
}

/// Creates a file in an existing folder, and fails if the file exists.
pub fn create(path: &Path, bytes: &[u8], content: Content) -> io::Result<()> {
    beside(path, bytes, content)?.persist_noclobber(path)?;
    Ok(())
}

/// Returns a complete temporary file on the file system of `path`.
fn beside(path: &Path, bytes: &[u8], content: Content) -> io::Result<NamedTempFile> {
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    if content == Content::Ordinary {
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o666));
    }
    let file = builder.tempfile_in(path.parent().unwrap_or(path))?;
    if content == Content::Ordinary
        && let Ok(old) = path.symlink_metadata()
        && old.is_file()
    {
        file.as_file().set_permissions(old.permissions())?;
    }
    file.as_file().write_all(bytes)?;
    if content != Content::Cached {
        file.as_file().sync_all()?;
    }
    Ok(file)
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn keeps_permissions_and_existing_files() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        let mode = || path.metadata().unwrap().permissions().mode() & 0o777;
        create(&path, b"first", Content::Secret).unwrap();
        assert!(create(&path, b"second", Content::Secret).is_err());
        assert_eq!((fs::read(&path).unwrap(), mode()), (b"first".into(), 0o600));

        fs::set_permissions(&path, Permissions::from_mode(0o750)).unwrap();
        replace(&path, b"third", Content::Ordinary).unwrap();
        assert_eq!((fs::read(&path).unwrap(), mode()), (b"third".into(), 0o750));
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
