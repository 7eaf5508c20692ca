//! A file of a tree. Most files of a repository are never read, so each is only a position in the
//! text in which Git has listed them all.

use std::path::PathBuf;
use std::sync::Arc;

use super::blobs::Blobs;
use super::line_endings::LineEndings;
use crate::error::{Error, Result};

/// Records that end in NUL. Each has a header, and then a path.
#[derive(Debug)]
pub(super) struct Listing {
    pub(super) text: String,
    /// The length of each header.
    pub(super) header: usize,
    pub(super) origin: Origin,
}

#[derive(Debug)]
pub(super) enum Origin {
    /// A folder on disk. Without `line_endings`, its files are read as they are.
    Folder {
        root: PathBuf,
        line_endings: Option<LineEndings>,
    },
    /// The headers start with `MODE SP blob SP ID TAB`.
    Commit(Blobs),
}

impl Listing {
    /// Returns the files of the records that `is_wanted` accepts, in their order.
    pub(super) fn files(self: &Arc<Self>, mut is_wanted: impl FnMut(&str) -> bool) -> Vec<File> {
        let mut files = Vec::new();
        let mut start = 0;
        for record in self.text.split_terminator('\0') {
            let end = start + record.len();
            if is_wanted(record) {
                let listing = Arc::clone(self);
                files.push(File::Listed(Record {
                    listing,
                    start,
                    end,
                }));
            }
            start = end + 1;
        }
        files
    }
}

#[derive(Clone)]
pub(super) struct Record {
    listing: Arc<Listing>,
    start: usize,
    end: usize,
}

impl Record {
    fn path(&self) -> &str {
        let Listing { text, header, .. } = &*self.listing;
        text.get(self.start + header..self.end).unwrap_or_default()
    }

    fn text(&self) -> &str {
        &self.listing.text[self.start..self.end]
    }

    fn blob_id(&self) -> &str {
        self.text().split([' ', '\t']).nth(2).unwrap_or_default()
    }

    fn is_link(&self) -> bool {
        match &self.listing.origin {
            Origin::Folder { root, .. } => root.join(self.path()).is_symlink(),
            Origin::Commit(_) => self.text().starts_with("120"),
        }
    }

    fn size(&self) -> Option<u64> {
        match &self.listing.origin {
            Origin::Folder { root, .. } => {
                Some(root.join(self.path()).symlink_metadata().ok()?.len())
            }
            Origin::Commit(blobs) => blobs.size(self.blob_id()),
        }
    }

    fn read(&self) -> Result<Vec<u8>> {
        match &self.listing.origin {
            Origin::Folder { root, line_endings } => {
                let path = root.join(self.path());
                let content =
                    std::fs::read(&path).map_err(|source| Error::Read { path, source })?;
                Ok(match line_endings {
                    Some(line_endings) => line_endings.convert(root, self.path(), content),
                    None => content,
                })
            }
            Origin::Commit(blobs) => blobs.read(self.blob_id()),
        }
    }
}

#[derive(Clone)]
pub(super) enum File {
    Listed(Record),
    /// A listed file under another path.
    Copied(Arc<str>, Record),
    Memory(Arc<str>, Arc<[u8]>),
}

impl std::fmt::Debug for File {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str(self.path())
    }
}

impl File {
    pub(super) fn path(&self) -> &str {
        match self {
            File::Listed(record) => record.path(),
            File::Copied(path, _) | File::Memory(path, _) => path,
        }
    }

    /// Returns the same content under another path.
    pub(super) fn at(&self, path: &str) -> Self {
        match self {
            File::Listed(record) | File::Copied(_, record) => {
                File::Copied(path.into(), record.clone())
            }
            File::Memory(_, content) => File::Memory(path.into(), Arc::clone(content)),
        }
    }

    fn record(&self) -> Option<&Record> {
        match self {
            File::Listed(record) | File::Copied(_, record) => Some(record),
            File::Memory(..) => None,
        }
    }

    pub(super) fn on_disk(&self) -> Option<PathBuf> {
        let record = self.record()?;
        match &record.listing.origin {
            Origin::Folder { root, .. } => Some(root.join(record.path())),
            Origin::Commit(_) => None,
        }
    }

    /// Returns the hash of the content, if the file is in a commit.
    pub(super) fn blob_id(&self) -> Option<&str> {
        let record = self.record()?;
        matches!(record.listing.origin, Origin::Commit(_)).then(|| record.blob_id())
    }

    /// Returns whether this is a regular file. Artifacts contain no links or devices, and git also
    /// lists deleted files.
    pub(super) fn is_file(&self) -> bool {
        match self.on_disk() {
            Some(file) => file.symlink_metadata().is_ok_and(|meta| meta.is_file()),
            None => !self.is_link(),
        }
    }

    pub(super) fn is_link(&self) -> bool {
        self.record().is_some_and(Record::is_link)
    }

    /// Returns the number of bytes without reading them.
    pub(super) fn size(&self) -> Option<u64> {
        match self {
            File::Listed(record) | File::Copied(_, record) => record.size(),
            File::Memory(_, content) => Some(content.len() as u64),
        }
    }

    /// Returns the content. For a link in a commit, that is its target.
    pub(super) fn read(&self) -> Result<Vec<u8>> {
        match self {
            File::Listed(record) | File::Copied(_, record) => record.read(),
            File::Memory(_, content) => Ok(content.to_vec()),
        }
    }
}
