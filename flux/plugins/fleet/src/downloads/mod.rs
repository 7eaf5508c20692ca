//! Downloads what a repository refers to: Git and OCI sources, charts, and single files
//! (docs/architecture-decisions/plugin.md).
//!
//! Every request goes through `RepositoryClient`, and no other program gets the network. Within one
//! command, each name is looked up once, so that both revisions of a `diff` see the same branch, tag
//! and range. `store` keeps the content for later commands.

pub(crate) mod archive;
mod git;
mod helm_index;
mod memo;
pub(crate) mod oci;
mod source;
mod store;
pub(crate) mod versions;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use inferadb_terminal::output::{escape_line, print_warning};

use crate::error::{Error, Result};
use crate::http::{Access, RepositoryClient};
use crate::repository::tree::Tree;
use crate::runtime::cache::Cache;
pub(crate) use git::{GitReference, https_url};
use memo::Memo;
pub(crate) use oci::OciReference;
pub(crate) use source::RemoteSource;
pub(crate) use store::Store;
pub(crate) use versions::is_exact;

/// The maximum size of one unpacked source.
const MAX_SOURCE_BYTES: u64 = 512 << 20;
/// The same for all sources, which stay in memory.
const MAX_UNPACKED_BYTES: u64 = 2 << 30;

/// The downloads of one command. All calls block, and threads can share it.
pub(crate) struct Downloads {
    client: RepositoryClient,
    pub(crate) access: Access,
    pub(crate) store: Store,
    answers: Memo<Arc<[u8]>>,
    tags: Memo<Arc<Vec<String>>>,
    git_references: Memo<Arc<git::Advertisement>>,
    indexes: Memo<Arc<helm_index::Index>>,
    /// By the ID of their content.
    trees: Memo<Tree>,
    unpacked_bytes: AtomicU64,
    warnings: Memo<()>,
}

/// The files of a source at one revision.
pub(crate) struct Snapshot {
    /// `URL@ID`.
    pub(crate) name: String,
    pub(crate) tree: Tree,
}

impl Downloads {
    pub(crate) fn new(access: Access, cache: &Cache) -> Result<Self> {
        let store = Store::new(cache)?;
        Ok(Downloads {
            client: RepositoryClient::new(&access, store.max_bytes)?,
            access,
            store,
            answers: Memo::default(),
            tags: Memo::default(),
            git_references: Memo::default(),
            indexes: Memo::default(),
            trees: Memo::default(),
            unpacked_bytes: AtomicU64::new(0),
            warnings: Memo::default(),
        })
    }

    pub(crate) fn file(&self, url: &str) -> Result<Arc<[u8]>> {
        let download = || Ok(self.client.get(url, "*/*")?.body.into());
        self.answers.get(url, download)
    }

    /// Prints a warning, unless it was printed before.
    pub(crate) fn warn(&self, warning: &str) {
        let _ = self.warnings.get(warning, || {
            print_warning(&escape_line(warning));
            Ok(())
        });
    }

    /// Returns the files of the tar archive that has this ID.
    fn snapshot(
        &self,
        url: &str,
        id: &str,
        tar: impl FnOnce() -> Result<Vec<u8>>,
    ) -> Result<Snapshot> {
        let name = format!("{url}@{id}");
        // The key includes the URL, so that a failed download does not also fail another source
        // with the same content.
        let tree = self.trees.get(&name, || {
            if self.unpacked_bytes.load(Ordering::Relaxed) > MAX_UNPACKED_BYTES {
                return Err(Error::Usage(format!(
                    "the sources are larger than {} GiB. Select fewer clusters.",
                    MAX_UNPACKED_BYTES >> 30
                )));
            }
            let tar = tar()?;
            self.unpacked_bytes
                .fetch_add(tar.len() as u64, Ordering::Relaxed);
            archive::files(&tar).map_err(|error| archive::invalid(url, &error))
        })?;
        Ok(Snapshot { name, tree })
    }
}
