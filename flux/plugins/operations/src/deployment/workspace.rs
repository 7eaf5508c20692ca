//! The folder `.inferadb/ENVIRONMENT`, which Git ignores: plans, journals, and the state of an
//! account until its bucket exists.

use std::ffi::OsStr;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, symlink};
use std::path::{Path, PathBuf};

use inferadb_terminal::error::{Error, Result};

use crate::clients::process::blocking;

const FOLDER: &str = ".inferadb";

/// The folder of one environment. Only its owner can read it, and only one command uses it at a
/// time.
pub(crate) struct Workspace {
    root: PathBuf,
    path: PathBuf,
    _lock: File,
}

impl Workspace {
    pub(super) fn lock(root: &Path, environment: &str) -> Result<Self> {
        let path = root.join(FOLDER).join(environment);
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

    /// Copies a root module without its backend, whose bucket does not exist yet. The copy consists
    /// of links, also to all that surrounds the module, so each relative path leads to the same
    /// file. States in the copy stay.
    pub(crate) async fn copy_without_backends(&self, module: &Path) -> Result<()> {
        let (root, copy) = (self.root.clone(), self.in_copy(&self.root));
        let module = module.to_owned();
        blocking(move || {
            link_surroundings(&root, &copy, module.trim_prefix(&root))
                .and_then(|target| link_module(&module, &target))
                .map_err(|error| Error::file("copy", &module, error))
        })
        .await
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

/// Creates the folders on the way to a module, with a link to each of their other entries. Returns
/// the module's folder in the copy.
fn link_surroundings(root: &Path, copy: &Path, module: &Path) -> io::Result<PathBuf> {
    let (mut from, mut to) = (root.to_owned(), copy.to_owned());
    fs::create_dir_all(&to)?;
    for part in module {
        for entry in fs::read_dir(&from)? {
            let name = entry?.file_name();
            let link = to.join(&name);
            if name != FOLDER && name != ".git" && link.symlink_metadata().is_err() {
                symlink(from.join(name), link)?;
            }
        }
        from.push(part);
        to.push(part);
        // Terraform would write through a link, into the user's own folder.
        if to.is_symlink() {
            fs::remove_file(&to)?;
        }
        fs::create_dir_all(&to)?;
    }
    Ok(to)
}

fn link_module(from: &Path, to: &Path) -> io::Result<()> {
    let is_local = |name: &OsStr| {
        let name = name.to_string_lossy();
        matches!(&*name, "backend.tf" | ".terraform" | "terraform.d") || name.contains(".tfstate")
    };
    for entry in fs::read_dir(to)? {
        let entry = entry?;
        if !entry.file_type()?.is_dir() && !is_local(&entry.file_name()) {
            fs::remove_file(entry.path())?;
        }
    }
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        let (source, target) = (from.join(&name), to.join(&name));
        if name == ".terraform.lock.hcl" {
            // `terraform init` changes it.
            fs::copy(source, target)?;
        } else if !is_local(&name) && !target.exists() {
            symlink(source, target)?;
        }
    }
    Ok(())
}
