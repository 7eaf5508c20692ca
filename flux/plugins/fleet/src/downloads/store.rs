//! The cache of downloads. A file is named after the hash of its content, which is verified when it
//! is read. So one fleet cannot change what another one gets.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::SystemTime;

use sha2::{Digest as _, Sha256};

use crate::error::{Error, Result};
use crate::http::failed;
use crate::runtime::cache::{Cache, write_atomically};

const DOWNLOADS: &str = "downloads";
/// The folders of the cache that count for its size.
const LIMITED: [&str; 2] = [DOWNLOADS, "schemas/pinned"];
/// The files that belong to the folder of a pin, and go with it.
const COMPANIONS: [&str; 2] = [".tgz", ".rendered"];
const SIZE_VARIABLE: &str = "FLUX_INFERADB_CACHE_SIZE";
const DEFAULT_MEBIBYTES: u64 = 2048;

/// Errors of the file system are ignored: without the cache, commands only take longer.
pub(crate) struct Store {
    cache: Option<PathBuf>,
    pub(super) max_bytes: u64,
    /// What this command has used, without the suffix of a companion.
    used: Mutex<BTreeSet<PathBuf>>,
}

/// Files and folders that are removed together.
#[derive(Default)]
struct Entry {
    paths: BTreeSet<PathBuf>,
    bytes: u64,
    last_use: Option<SystemTime>,
}

impl Store {
    pub(super) fn new(cache: &Cache) -> Result<Self> {
        let mebibytes = match std::env::var(SIZE_VARIABLE).unwrap_or_default().as_str() {
            "" => DEFAULT_MEBIBYTES,
            text => text.parse().map_err(|_| {
                Error::Usage(format!(
                    "invalid {SIZE_VARIABLE} `{text}`: use a number of MiB, such as 4096"
                ))
            })?,
        };
        Ok(Store {
            cache: cache.folder().map(Path::to_owned),
            max_bytes: mebibytes.saturating_mul(1 << 20),
            used: Mutex::default(),
        })
    }

    /// Returns the content with a SHA-256 digest.
    pub(super) fn get(&self, digest: &str) -> Option<Vec<u8>> {
        let content = self.read(hash_in(digest)?)?;
        verify("", &content, digest).is_ok().then_some(content)
    }

    pub(super) fn put(&self, content: &[u8]) {
        self.write(&sha256(content), content);
    }

    /// Returns the pack with a Git object. Git verifies it.
    pub(super) fn get_pack(&self, id: &str) -> Option<Vec<u8>> {
        self.read(&format!("{id}.pack"))
    }

    pub(super) fn put_pack(&self, id: &str, pack: &[u8]) {
        self.write(&format!("{id}.pack"), pack);
    }

    fn read(&self, name: &str) -> Option<Vec<u8>> {
        let path = self.cache.as_ref()?.join(DOWNLOADS).join(name);
        self.keep(&path);
        fs::read(path).ok()
    }

    fn write(&self, name: &str, content: &[u8]) {
        if let Some(cache) = &self.cache {
            let path = cache.join(DOWNLOADS).join(name);
            let _ = write_atomically(&path, content);
            self.keep(&path);
        }
    }

    /// Records that this command uses a file or folder of the cache.
    pub(crate) fn keep(&self, path: &Path) {
        let _ = fs::File::open(path).and_then(|file| file.set_modified(SystemTime::now()));
        let mut used = self.used.lock().unwrap_or_else(PoisonError::into_inner);
        used.insert(owner(path));
    }

    /// Removes what was not used for the longest time, until the cache is within its limit. What
    /// this command has used stays.
    pub(crate) fn trim(&self) {
        let Some(cache) = &self.cache else { return };
        let mut entries: BTreeMap<PathBuf, Entry> = BTreeMap::new();
        for path in LIMITED.iter().flat_map(|name| children(&cache.join(name))) {
            let entry = entries.entry(owner(&path)).or_default();
            let modified = path.symlink_metadata().and_then(|meta| meta.modified());
            entry.last_use = entry.last_use.max(modified.ok());
            entry.bytes += size(&path);
            entry.paths.insert(path);
        }
        let mut total: u64 = entries.values().map(|entry| entry.bytes).sum();
        let used = self.used.lock().unwrap_or_else(PoisonError::into_inner);
        entries.retain(|owner, _| !used.contains(owner));
        let mut unused: Vec<Entry> = entries.into_values().collect();
        unused.sort_by_key(|entry| entry.last_use);
        for entry in unused {
            if total <= self.max_bytes {
                break;
            }
            total -= entry.bytes;
            // The folder of a pin comes first. Without it, the pin counts as missing.
            for path in entry.paths {
                let _ = fs::remove_file(&path).or_else(|_| fs::remove_dir_all(&path));
            }
        }
    }
}

fn owner(path: &Path) -> PathBuf {
    let text = path.to_string_lossy();
    let stem = COMPANIONS.iter().find_map(|end| text.strip_suffix(end));
    stem.map_or_else(|| path.to_owned(), PathBuf::from)
}

fn children(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).collect()
}

fn size(path: &Path) -> u64 {
    match path.symlink_metadata() {
        Ok(meta) if meta.is_dir() => children(path).iter().map(|child| size(child)).sum(),
        Ok(meta) => meta.len(),
        Err(_) => 0,
    }
}

/// Returns the hexadecimal part of a digest, if it is one. It becomes the name of a file.
fn hash_in(digest: &str) -> Option<&str> {
    let hash = digest.trim_start_matches("sha256:");
    (hash.len() == 64 && hash.bytes().all(|byte| byte.is_ascii_hexdigit())).then_some(hash)
}

pub(super) fn sha256(content: &[u8]) -> String {
    hex::encode(Sha256::digest(content))
}

pub(super) fn verify(url: &str, content: &[u8], digest: &str) -> Result<()> {
    let actual = sha256(content);
    if hash_in(digest) == Some(&actual) {
        return Ok(());
    }
    Err(failed(
        url,
        &format!("the content has the digest sha256:{actual} instead of {digest}"),
    ))
}
