//! A directory on the computer that runs the provider, as a bucket. It outlives the cluster and
//! the region.
//!
//! Objects are files that only their owner can read. An upload has a temporary name until it is
//! complete.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clouds_macros::async_trait;
use zeroize::Zeroizing;

use crate::docker::REGION;
use crate::{Bucket, Bytes, Download, Error, Result, StoredObject, Upload};

/// End of the name of an incomplete upload.
const INCOMPLETE: &str = ".inferadb-upload";
/// Size of the parts of a download or an upload in bytes.
const PART: usize = 1 << 20;

/// Returns the bucket in an existing directory.
///
/// # Errors
///
/// If the path is relative, or no directory.
pub async fn open(name: &str) -> Result<Box<dyn Bucket>> {
    let root = PathBuf::from(name);
    // A relative path would put the cluster's secrets next to the configuration, which is usually
    // in Git.
    if !root.is_absolute() {
        return Err(Error::Unsupported {
            feature: format!("bucket `{name}`"),
            message:
                "this bucket is a directory on the computer that runs Terraform. Use its absolute path"
                    .to_owned(),
        });
    }
    match blocking("readdir", &root, |root| fs::read_dir(root).map(drop)).await {
        Ok(()) => Ok(Box::new(Directory { root })),
        Err(Error::NotFound { object, .. }) => Err(Error::NotFound {
            object,
            message: "create this directory".to_owned(),
        }),
        Err(error) => Err(error),
    }
}

async fn blocking<T: Send + 'static>(
    operation: &'static str,
    path: &Path,
    call: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> Result<T> {
    let object = format!("`{}`", path.display());
    let path = path.to_owned();
    let result = tokio::task::spawn_blocking(move || call(&path))
        .await
        .unwrap_or_else(|error| Err(error.into()));
    result.map_err(|error| match error.kind() {
        ErrorKind::NotFound => Error::NotFound {
            object,
            message: "check the path".to_owned(),
        },
        _ => Error::Failed {
            operation,
            object,
            message: error.to_string(),
        },
    })
}

struct Directory {
    root: PathBuf,
}

impl Directory {
    fn path(&self, key: &str) -> Result<PathBuf> {
        if key.split('/').any(|part| matches!(part, "" | "." | "..")) {
            let message = format!(
                "use a path relative to `{}`, without `.` and `..`",
                self.root.display()
            );
            return Err(Error::Unsupported {
                feature: format!("the key `{key}`"),
                message,
            });
        }
        Ok(self.root.join(key))
    }

    /// Returns the objects and incomplete uploads with this prefix.
    async fn files(&self, prefix: &str) -> Result<Vec<StoredObject>> {
        let prefix = prefix.to_owned();
        blocking("readdir", &self.root, move |root| {
            let mut files = Vec::new();
            let mut folders = vec![String::new()];
            while let Some(folder) = folders.pop() {
                for entry in fs::read_dir(root.join(&folder))? {
                    let entry = entry?;
                    let key = format!("{folder}{}", entry.file_name().to_string_lossy());
                    if prefix.starts_with(&format!("{key}/"))
                        || (key.starts_with(&prefix) && entry.file_type()?.is_dir())
                    {
                        folders.push(format!("{key}/"));
                    } else if key.starts_with(&prefix) {
                        files.push(StoredObject {
                            key,
                            size: fs::metadata(entry.path())?.len(),
                        });
                    }
                }
            }
            files.sort_by(|a, b| a.key.cmp(&b.key));
            Ok(files)
        })
        .await
    }
}

#[async_trait]
impl Bucket for Directory {
    fn region(&self) -> &str {
        REGION
    }

    fn needs_encryption_key(&self) -> bool {
        false
    }

    fn encryption_key(&self) -> Option<&str> {
        None
    }

    async fn put(&self, key: &str, content: &[u8], encryption_key: Option<&str>) -> Result<()> {
        let mut upload = self.upload(key, encryption_key).await?;
        upload.write(content).await?;
        upload.complete().await
    }

    async fn upload(&self, key: &str, encryption_key: Option<&str>) -> Result<Box<dyn Upload>> {
        if encryption_key.is_some() {
            return Err(Error::Unsupported {
                feature: format!("encrypting `{key}`"),
                message: "a directory has no KMS".to_owned(),
            });
        }
        let path = self.path(key)?;
        let temporary = self.path(&format!("{key}.{:08x}{INCOMPLETE}", rand::random::<u32>()))?;
        let file = blocking("create", &temporary, |path| {
            if let Some(folder) = path.parent() {
                DirBuilder::new()
                    .recursive(true)
                    .mode(0o700)
                    .create(folder)?;
            }
            File::options()
                .write(true)
                .create_new(true)
                .mode(0o600)
                .open(path)
        })
        .await?;
        Ok(Box::new(FileUpload {
            file: Arc::new(file),
            pending: Zeroizing::new(Vec::with_capacity(PART)),
            temporary,
            path,
        }))
    }

    async fn abort_uploads(&self, prefix: &str) -> Result<()> {
        let keys = self.files(prefix).await?.into_iter().map(|file| file.key);
        let incomplete: Vec<String> = keys.filter(|key| key.ends_with(INCOMPLETE)).collect();
        self.delete(&incomplete).await
    }

    async fn list(&self, prefix: &str) -> Result<Vec<StoredObject>> {
        Ok(self
            .files(prefix)
            .await?
            .into_iter()
            .filter(|file| !file.key.ends_with(INCOMPLETE))
            .collect())
    }

    async fn delete(&self, keys: &[String]) -> Result<()> {
        for key in keys {
            remove(&self.path(key)?).await?;
        }
        Ok(())
    }

    async fn download(&self, key: &str) -> Result<Box<dyn Download>> {
        let path = self.path(key)?;
        let (size, file) = blocking("open", &path, |path| {
            let file = File::open(path)?;
            Ok((file.metadata()?.len(), file))
        })
        .await?;
        Ok(Box::new(FileDownload {
            file: Arc::new(file),
            path,
            size,
        }))
    }
}

async fn remove(path: &Path) -> Result<()> {
    match blocking("unlink", path, |path| fs::remove_file(path)).await {
        Err(Error::NotFound { .. }) => Ok(()),
        result => result,
    }
}

struct FileUpload {
    file: Arc<File>,
    /// Content that is not in the file yet. Talos sends a snapshot in parts of 1 KiB, and handing
    /// each to another thread takes much longer than writing it.
    pending: Zeroizing<Vec<u8>>,
    temporary: PathBuf,
    path: PathBuf,
}

impl FileUpload {
    async fn flush(&mut self) -> Result<()> {
        let mut file = Arc::clone(&self.file);
        let empty = Zeroizing::new(Vec::with_capacity(PART));
        let content = std::mem::replace(&mut self.pending, empty);
        blocking("write", &self.path, move |_| file.write_all(&content)).await
    }
}

#[async_trait]
impl Upload for FileUpload {
    async fn write(&mut self, content: &[u8]) -> Result<()> {
        // A buffer that grows would leave a copy of its secrets in memory.
        if self.pending.len() + content.len() > PART {
            self.flush().await?;
        }
        self.pending.extend_from_slice(content);
        Ok(())
    }

    async fn complete(mut self: Box<Self>) -> Result<()> {
        self.flush().await?;
        let Self {
            file,
            temporary,
            path,
            ..
        } = *self;
        blocking("rename", &path, move |path| {
            file.sync_all().and_then(|()| fs::rename(temporary, path))
        })
        .await
    }

    async fn abort(self: Box<Self>) -> Result<()> {
        remove(&self.temporary).await
    }
}

struct FileDownload {
    file: Arc<File>,
    path: PathBuf,
    size: u64,
}

#[async_trait]
impl Download for FileDownload {
    fn size(&self) -> u64 {
        self.size
    }

    async fn next(&mut self) -> Result<Option<Bytes>> {
        let mut file = Arc::clone(&self.file);
        blocking("read", &self.path, move |_| {
            let mut part = Zeroizing::new(vec![0; PART]);
            let size = file.read(&mut part)?;
            part.truncate(size);
            Ok((size > 0).then(|| Bytes::from_owner(part)))
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[tokio::test]
    async fn objects_are_private_and_exist_only_when_complete() {
        let root = tempfile::tempdir().unwrap();
        let bucket = open(root.path().to_str().unwrap()).await.unwrap();
        for key in ["a/b/one", "ab/two"] {
            bucket.put(key, b"old", None).await.unwrap();
        }
        bucket
            .upload("a/b/one", None)
            .await
            .unwrap()
            .write(b"interrupted")
            .await
            .unwrap();
        assert_eq!(
            bucket.list("a/").await.unwrap(),
            [StoredObject {
                key: "a/b/one".to_owned(),
                size: 3
            }]
        );
        assert_eq!(
            bucket
                .download("a/b/one")
                .await
                .unwrap()
                .next()
                .await
                .unwrap()
                .unwrap(),
            "old"
        );
        assert_eq!(
            fs::metadata(root.path().join("a/b/one"))
                .unwrap()
                .permissions()
                .mode()
                & 0o777,
            0o600
        );
        bucket.abort_uploads("a/").await.unwrap();
        assert_eq!(fs::read_dir(root.path().join("a/b")).unwrap().count(), 1);
        bucket
            .delete(&["a/b/one".to_owned(), "none".to_owned()])
            .await
            .unwrap();
        assert!(matches!(
            bucket.download("a/b/one").await,
            Err(Error::NotFound { .. })
        ));
    }

    #[tokio::test]
    async fn small_writes_reach_the_file_in_large_parts() {
        let root = tempfile::tempdir().unwrap();
        let bucket = open(root.path().to_str().unwrap()).await.unwrap();
        let content: Vec<u8> = (0..=250).cycle().take(2 * PART + 5000).collect();
        let mut upload = bucket.upload("snapshot", None).await.unwrap();
        let incomplete = fs::read_dir(root.path()).unwrap().next().unwrap().unwrap();
        let mut sizes = Vec::new();
        for chunk in content.chunks(1024) {
            upload.write(chunk).await.unwrap();
            sizes.push(usize::try_from(incomplete.metadata().unwrap().len()).unwrap());
        }
        upload.complete().await.unwrap();
        sizes.dedup();
        assert_eq!(sizes, [0, PART, 2 * PART]);
        assert_eq!(fs::read(root.path().join("snapshot")).unwrap(), content);
    }

    #[tokio::test]
    async fn keys_stay_in_the_directory() {
        let root = tempfile::tempdir().unwrap();
        let bucket = open(root.path().to_str().unwrap()).await.unwrap();
        for key in ["../a", "/a", "a/../../b"] {
            assert!(
                matches!(
                    bucket.put(key, b"", None).await,
                    Err(Error::Unsupported { .. })
                ),
                "{key}"
            );
        }
    }
}
