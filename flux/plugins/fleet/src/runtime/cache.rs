//! An on-disk cache of texts, such as the output of `kustomize build`. Keys are hashes of
//! everything that determines a text. Errors are ignored: without the cache, commands only take
//! longer.

use std::path::{Path, PathBuf};

const MAX_ENTRIES: usize = 4000;

/// A folder with one file for each text, or no cache at all.
#[derive(Clone, Debug)]
pub(crate) struct Cache(Option<PathBuf>);

impl Cache {
    /// Returns a cache that stores nothing.
    pub(crate) fn disabled() -> Self {
        Cache(None)
    }

    /// Returns the user's cache: `FLUX_INFERADB_CACHE`, or `flux-inferadb` in `XDG_CACHE_HOME` or
    /// `~/.cache`.
    pub(crate) fn of_user() -> Self {
        let own = std::env::var_os("FLUX_INFERADB_CACHE").map(PathBuf::from);
        let shared = || {
            let home = || std::env::var_os("HOME").map(|home| PathBuf::from(home).join(".cache"));
            std::env::var_os("XDG_CACHE_HOME")
                .map(PathBuf::from)
                .or_else(home)
                .map(|folder| folder.join("flux-inferadb"))
        };
        Cache(own.or_else(shared))
    }

    pub(crate) fn folder(&self) -> Option<&Path> {
        self.0.as_deref()
    }

    pub(crate) fn get(&self, key: &str) -> Option<String> {
        std::fs::read_to_string(self.0.as_ref()?.join(key)).ok()
    }

    /// Stores a text.
    pub(crate) fn put(&self, key: &str, text: &str) {
        let Some(folder) = &self.0 else { return };
        let _ = write_atomically(&folder.join(key), text.as_bytes());
        // Counting the entries is slow, so only one in 256 keys triggers it.
        if key.starts_with("00") {
            self.remove_oldest();
        }
    }

    pub(crate) fn remove(&self, key: &str) {
        if let Some(folder) = &self.0 {
            let _ = std::fs::remove_file(folder.join(key));
        }
    }

    /// Returns whether the cache is inside of a folder.
    pub(crate) fn is_below(&self, folder: &Path) -> bool {
        self.0
            .as_ref()
            .and_then(|own| own.canonicalize().ok())
            .is_some_and(|own| own.starts_with(folder))
    }

    /// Halves the cache if it has too many entries.
    fn remove_oldest(&self) {
        let Some(entries) = self
            .0
            .as_ref()
            .and_then(|folder| std::fs::read_dir(folder).ok())
        else {
            return;
        };
        let entries: Vec<_> = entries.flatten().collect();
        if entries.len() > MAX_ENTRIES {
            let modified = |entry: &std::fs::DirEntry| entry.metadata().ok()?.modified().ok();
            let mut entries: Vec<_> = entries
                .iter()
                .filter_map(|entry| Some((modified(entry)?, entry.path())))
                .collect();
            entries.sort();
            for (_, path) in &entries[..entries.len() - MAX_ENTRIES / 2] {
                let _ = std::fs::remove_file(path);
            }
        }
    }
}

/// Writes a file of the cache, which other processes may read at the same time.
pub(crate) fn write_atomically(path: &Path, content: &[u8]) -> std::io::Result<()> {
    let folder = path.parent().unwrap_or(path);
    create_private_folder(folder)?;
    user_files::replace(path, content, user_files::Content::Cached)
}

/// Creates a folder that only the user can read, since manifests may be confidential.
fn create_private_folder(folder: &Path) -> std::io::Result<()> {
    let mut builder = std::fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(folder)
}
