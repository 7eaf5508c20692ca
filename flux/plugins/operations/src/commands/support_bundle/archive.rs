//! A `.tar.gz` that only the user can read, and that only gets its name when it is complete.

use std::io;
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::GzEncoder;
use inferadb_terminal::error::{Error, Result};
use tempfile::NamedTempFile;
use time::OffsetDateTime;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

pub(super) struct Archive {
    path: PathBuf,
    /// Names and contents, for the thread that compresses them.
    files: mpsc::Sender<(String, String)>,
    writer: JoinHandle<io::Result<NamedTempFile>>,
    /// Deletes the file if the command fails, even though the thread is still running.
    temporary: tempfile::TempDir,
}

impl Archive {
    /// Starts an archive whose files are in the folder `root`.
    pub(super) fn create(path: &Path, root: &str) -> Result<Self> {
        if path.symlink_metadata().is_ok() {
            return Err(Error::new(format!("`{}` exists", path.display()))
                .next("Delete it, or choose another `--file`."));
        }
        let failed = |error| Error::file("write", path, error);
        let folder = path
            .parent()
            .filter(|folder| !folder.is_empty())
            .unwrap_or(Path::new("."));
        let temporary = tempfile::tempdir_in(folder).map_err(failed)?;
        let file = NamedTempFile::new_in(&temporary).map_err(failed)?;
        let (files, mut received) = mpsc::channel::<(String, String)>(8);
        let root = PathBuf::from(root);
        let writer = tokio::task::spawn_blocking(move || {
            let mut tar = tar::Builder::new(GzEncoder::new(file, Compression::default()));
            while let Some((name, text)) = received.blocking_recv() {
                let mut header = tar::Header::new_gnu();
                header.set_size(text.len() as u64);
                header.set_mode(0o600);
                header.set_mtime(
                    OffsetDateTime::now_utc()
                        .unix_timestamp()
                        .try_into()
                        .unwrap_or_default(),
                );
                tar.append_data(&mut header, root.join(name), text.as_bytes())?;
            }
            tar.into_inner()?.finish()
        });
        Ok(Self {
            path: path.to_owned(),
            files,
            writer,
            temporary,
        })
    }

    /// Adds a file. If writing has failed, `finish` says why.
    pub(super) async fn add(&self, name: String, text: String) {
        let _ = self.files.send((name, text)).await;
    }

    pub(super) async fn finish(self) -> Result<()> {
        let Self {
            path,
            files,
            writer,
            temporary,
        } = self;
        drop(files);
        let file = writer
            .await
            .unwrap_or_else(|error| Err(io::Error::other(error)));
        let written = file
            .and_then(|file| Ok(file.persist(&path)?))
            .and_then(|_| temporary.close());
        written.map_err(|error| Error::file("write", &path, error))
    }
}
