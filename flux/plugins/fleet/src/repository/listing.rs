//! Caches the list of files in a repository. `git ls-files` takes longer than the rest of a fully
//! cached build, so work starts with the previous list, and is repeated if git lists other files.

use std::path::Path;

use sha2::{Digest as _, Sha256};

use crate::error::Result;
use crate::repository::git;
use crate::repository::tree::Tree;
use crate::runtime::cache::Cache;

/// Calls `work` with the files of a repository. It may be called twice, so it must not have side
/// effects. `root` must not contain symbolic links.
pub(crate) fn with_tree<T>(root: &Path, cache: &Cache, work: impl Fn(&Tree) -> T) -> Result<T> {
    let key = format!("tagged listing\0{}", root.display());
    let key = hex::encode(Sha256::digest(key.as_bytes()));
    let store = |files: Option<&String>| match files {
        Some(files) => cache.put(&key, files),
        None => cache.remove(&key),
    };
    // If `work` writes temporary files into the repository, git must not run at the same time.
    let has_temporary_files = std::env::temp_dir()
        .canonicalize()
        .is_ok_and(|folder| folder.starts_with(root))
        || cache.is_below(root);
    let Some(previous) = cache.get(&key).filter(|_| !has_temporary_files) else {
        let files = git::list_files(root, &[])?;
        if !has_temporary_files {
            store(files.as_ref());
        }
        return Ok(work(&Tree::from_listing(root, files)?));
    };
    std::thread::scope(|scope| {
        let listing =
            std::thread::Builder::new().spawn_scoped(scope, || git::list_files(root, &[]));
        let result = work(&Tree::from_listing(root, Some(previous.clone()))?);
        let files = match listing {
            Ok(thread) => thread
                .join()
                .unwrap_or_else(|panic| std::panic::resume_unwind(panic))?,
            Err(_) => git::list_files(root, &[])?,
        };
        if files.as_deref() == Some(previous.as_str()) {
            return Ok(result);
        }
        drop(result);
        store(files.as_ref());
        Ok(work(&Tree::from_listing(root, files)?))
    })
}
