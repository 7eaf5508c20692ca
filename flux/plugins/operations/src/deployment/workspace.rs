//! The folder `.inferadb/ENVIRONMENT`, which Git ignores: plans, journals, and the state of an
//! account until its bucket exists.

use std::fs::{self, DirBuilder, File, TryLockError};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use inferadb_terminal::error::{Error, Result};

use crate::clients::process::blocking;

/// The folder of one environment. Only its owner can read it, and only one command uses it at a
/// time.
pub(crate) struct Workspace {
    root: PathBuf,
    path: PathBuf,
    _lock: File,
}

impl Workspace {
    pub(super) fn lock(root: &Path, environment: &str) -> Result<Self> {
        let path = root.join(".inferadb").join(environment);
        let failed = |error| Error::file("write", &path, error);
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&path)
            .map_err(failed)?;
        // Plans contain secrets, and the repository may have its own `.gitignore`.
        fs::write(path.with_file_name(".gitignore"), "*\n").map_err(failed)?;
        let lock = File::create(path.join("lock")).map_err(failed)?;
        match lock.try_lock() {
            Ok(()) => {
                delete_temporary_files(&path);
                Ok(Self {
                    root: root.to_owned(),
                    path,
                    _lock: lock,
                })
            }
            Err(TryLockError::WouldBlock) => Err(Error::new(format!(
                "another command is working on {environment}"
            ))
            .next("Wait until it has ended.")),
            Err(TryLockError::Error(error)) => Err(failed(error)),
        }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn plugin_cache(&self) -> PathBuf {
        self.path.with_file_name(".providers")
    }

    /// Returns where [`Workspace::copy_without_backends`] puts a folder of the repository.
    pub(crate) fn in_copy(&self, folder: &Path) -> PathBuf {
        self.path.join("local").join(folder.trim_prefix(&self.root))
    }

    /// Copies a root module and what it reads, without the backend, whose bucket does not exist
    /// yet. States in the copy stay.
    pub(crate) async fn copy_without_backends(&self, module: &Path) -> Result<()> {
        let shared =
            ["patches", "terraform/modules", "terraform/talos"].map(|it| self.root.join(it));
        for from in shared.into_iter().chain([module.to_owned()]) {
            let to = self.in_copy(&from);
            if tokio::fs::try_exists(&from).await.unwrap_or(true) {
                blocking(move || {
                    mirror(&from, &to).map_err(|error| Error::file("copy", &from, error))
                })
                .await?;
            }
        }
        Ok(())
    }

    /// Deletes the copy, once its state is in the bucket.
    pub(crate) async fn delete_copy(&self) -> Result<()> {
        let copy = self.in_copy(&self.root);
        tokio::fs::remove_dir_all(&copy)
            .await
            .map_err(|error| Error::file("delete", &copy, error))
    }
}

/// Deletes the plans and kubeconfigs of a run that was killed.
fn delete_temporary_files(folder: &Path) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if entry.file_name().to_string_lossy().starts_with(".tmp")
            || path.extension().is_some_and(|it| it == "tfplan")
        {
            let _ = fs::remove_file(&path).or_else(|_| fs::remove_dir_all(&path));
        }
    }
}

fn mirror(from: &Path, to: &Path) -> std::io::Result<()> {
    let is_local = |name: &std::ffi::OsStr| {
        let name = name.to_string_lossy();
        matches!(&*name, "backend.tf" | ".terraform" | "terraform.d") || name.contains(".tfstate")
    };
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(to)? {
        let entry = entry?;
        if entry.file_type()?.is_file() && !is_local(&entry.file_name()) {
            fs::remove_file(entry.path())?;
        }
    }
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        match entry.file_type()? {
            _ if is_local(&entry.file_name()) => {}
            kind if kind.is_dir() => mirror(&entry.path(), &target)?,
            _ => drop(fs::copy(entry.path(), target)?),
        }
    }
    Ok(())
}
