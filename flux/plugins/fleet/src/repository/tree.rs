//! The files of a source, as they are in its artifact. They come from a checkout, a commit, or
//! memory.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use super::blobs::Blobs;
use super::file::{File, Listing, Origin};
use super::line_endings::LineEndings;
use super::search;
use crate::error::{Error, Result};
use crate::repository::git;
use crate::repository::source_ignore::SourceIgnore;

/// The start of each file that the plugin generates. No such file has a secret.
pub const GENERATED: &str = "# Generated from environments/";

/// Files by path. Paths are relative and use `/`. A content is only read when it is needed.
#[derive(Clone, Debug, Default)]
pub struct Tree {
    files: Arc<Files>,
    /// Excludes files from an artifact. Evaluated for each requested path, since most files of a
    /// repository never are.
    ignore: Option<Arc<SourceIgnore>>,
    /// The commit that the tree was read from.
    commit: Option<Arc<Listing>>,
}

#[derive(Clone, Debug, Default)]
struct Files {
    /// Sorted by path, without duplicates.
    sorted: Vec<File>,
    /// The result of [`search::candidates`]. Commands search them several times.
    candidates: OnceLock<Vec<File>>,
    /// Those called `.sourceignore`.
    ignore_files: OnceLock<Vec<File>>,
}

impl Tree {
    /// Returns the files below a folder that git tracks or would track, or all files outside of a
    /// repository.
    pub fn from_folder(root: &Path) -> Result<Self> {
        Tree::from_parts_of_folder(root, &[])
    }

    /// Like `from_folder`, but it may lack the files that are not below `paths`.
    pub fn from_parts_of_folder(root: &Path, paths: &[&str]) -> Result<Self> {
        Tree::on_disk(root, git::list_files(root, paths)?, None)
    }

    /// Returns the files in the output of `git::list_files`, as a commit would have them.
    pub(crate) fn from_listing(root: &Path, listing: Option<String>) -> Result<Self> {
        let line_endings = listing.is_some().then(LineEndings::default);
        Tree::on_disk(root, listing, line_endings)
    }

    fn on_disk(
        root: &Path,
        listing: Option<String>,
        line_endings: Option<LineEndings>,
    ) -> Result<Self> {
        let text = match listing {
            Some(listing) => listing,
            None => listing_of(&walk(root)?),
        };
        let mut tree = Tree::from_paths(root, text, line_endings);
        tree.follow_links()?;
        Ok(tree)
    }

    /// Replaces links with the files of the tree that they name. Source-controller follows no link
    /// but a `.sourceignore`.
    fn follow_links(&mut self) -> Result<()> {
        let links = self.ignore_files().iter().filter(|file| file.is_link());
        for link in links.cloned().collect::<Vec<_>>() {
            let path = link.path();
            let target = match link.on_disk() {
                Some(link) => link.read_link().unwrap_or_default().display().to_string(),
                None => String::from_utf8_lossy(&link.read()?).into_owned(),
            };
            // A `..` after a folder is refused: that folder could be a link, and then `..` leads
            // elsewhere.
            let is_direct = !target.starts_with('/')
                && target
                    .split('/')
                    .skip_while(|part| matches!(*part, "." | ".."))
                    .all(|part| part != "..");
            let target = join(parent_of(path), &target).filter(|_| is_direct);
            let Some(file) = target.and_then(|target| self.file(&target)) else {
                return Err(Error::Usage(format!(
                    "`{path}` is a link, but not to a file of the repository, so it is unknown \
                     what Flux ignores. Replace it with a file."
                )));
            };
            self.insert(file.at(path));
        }
        Ok(())
    }

    /// Returns the tree with other contents for some files on disk, which are named by their
    /// canonical paths.
    pub(crate) fn with_contents(&self, contents: &[(PathBuf, String)]) -> Self {
        let mut tree = self.clone();
        for (file, text) in contents {
            let is_same = |own: PathBuf| {
                own.file_name() == file.file_name()
                    && own.canonicalize().is_ok_and(|own| own == *file)
            };
            for own in &self.files.sorted {
                if own.on_disk().is_some_and(is_same) && own.is_file() {
                    tree.insert(File::Memory(own.path().into(), text.as_bytes().into()));
                }
            }
        }
        tree
    }

    /// Returns the tree with other texts for some paths, and without other paths.
    #[must_use]
    pub fn edited(
        &self,
        texts: impl Iterator<Item = (String, String)>,
        deleted: &[String],
    ) -> Self {
        let mut tree = self.clone();
        for path in deleted {
            if let Ok(index) = tree.position(path) {
                tree.files_mut().remove(index);
            }
        }
        for (path, text) in texts {
            tree.insert(File::Memory(path.into(), text.as_bytes().into()));
        }
        tree
    }

    /// Returns the tree with a new text for each path, and without the paths that have none.
    #[must_use]
    pub fn with_edits(&self, edits: &BTreeMap<String, Option<String>>) -> Self {
        let deleted = edits.iter().filter(|(_, text)| text.is_none());
        let deleted: Vec<String> = deleted.map(|(path, _)| path.clone()).collect();
        let texts = (edits.iter()).filter_map(|(path, text)| Some((path.clone(), text.clone()?)));
        self.edited(texts, &deleted)
    }

    /// Returns all files below a folder, including those that git ignores.
    pub(crate) fn from_all_files(root: &Path) -> Result<Self> {
        let mut paths = walk(root)?;
        paths.retain(|path| root.join(path).is_file());
        Ok(Tree::from_paths(root, listing_of(&paths), None))
    }

    fn from_paths(root: &Path, text: String, line_endings: Option<LineEndings>) -> Self {
        let list = |text, line_endings| {
            let (root, header) = (root.to_owned(), git::UNTRACKED.len());
            let origin = Origin::Folder { root, line_endings };
            Arc::new(Listing {
                text,
                header,
                origin,
            })
        };
        // Git lists a file from its index even if its folder has become a link.
        let mut links = BTreeSet::new();
        let mut is_plain_folder = |folder: &str| {
            let ends = folder.match_indices('/').map(|(end, _)| end);
            let mut folders = ends.chain([folder.len()]).map(|end| &folder[..end]);
            git::is_valid_path(folder)
                && folders
                    .find(|folder| root.join(folder).is_symlink())
                    .inspect(|link| _ = links.insert((*link).to_owned()))
                    .is_none()
        };
        let mut paths = PathCheck::default();
        let mut files = list(text, line_endings).files(|record| {
            let path = record.get(git::UNTRACKED.len()..).unwrap_or_default();
            paths.accepts(path, &mut is_plain_folder)
        });
        files.extend(list(listing_of(&Vec::from_iter(links)), None).files(|_| true));
        Tree::from_files(files)
    }

    /// Returns the files of a commit below a folder (empty for all).
    pub fn from_commit(repository: &Path, commit: &str, folder: &str) -> Result<Self> {
        let (prefix, paths) = match folder {
            "" => (String::new(), &[][..]),
            _ => (format!("{folder}/"), &[folder][..]),
        };
        Tree::in_commit(repository, commit, &prefix, paths)
    }

    /// Returns only the files of a commit that are below `paths`.
    pub fn from_parts_of_commit(repository: &Path, commit: &str, paths: &[&str]) -> Result<Self> {
        Tree::in_commit(repository, commit, "", paths)
    }

    fn in_commit(repository: &Path, commit: &str, prefix: &str, paths: &[&str]) -> Result<Self> {
        let text = git::list_commit(repository, commit, paths)?;
        // The mode of a regular file starts with 100, and that of a link with 120.
        let is_blob = |record: &str| record.starts_with("100") || record.starts_with("120");
        let first = text.split('\0').find(|record| is_blob(record));
        let start = first.and_then(|record| record.find('\t')).unwrap_or(0) + 1;
        let listing = Arc::new(Listing {
            text,
            header: start + prefix.len(),
            origin: Origin::Commit(Blobs::new(repository)),
        });
        let mut invalid = None;
        let mut paths = PathCheck::default();
        let files = listing.files(|record| {
            let Some(path) = record.get(start..).filter(|_| is_blob(record)) else {
                return false;
            };
            if !paths.accepts(path, &mut git::is_valid_path) {
                invalid.get_or_insert_with(|| path.to_owned());
            }
            path.starts_with(prefix)
        });
        if let Some(path) = invalid {
            return Err(Error::Usage(format!(
                "commit {commit} has the invalid path `{path}`, so Flux cannot check it out. Do \
                 not merge it: git does not create such commits."
            )));
        }
        let mut tree = Tree {
            commit: Some(listing),
            ..Tree::from_files(files)
        };
        tree.follow_links()?;
        Ok(tree)
    }

    /// Fails if a file of its commit could not be read, as in a partial clone. A search among files
    /// skips those that it cannot read, so its result only holds after this check.
    pub fn check_reads(&self) -> Result<()> {
        match self.commit.as_ref().map(|listing| &listing.origin) {
            Some(Origin::Commit(blobs)) => blobs.check(),
            _ => Ok(()),
        }
    }

    pub(crate) fn is_commit(&self) -> bool {
        self.commit.is_some()
    }

    pub(crate) fn from_memory(files: impl IntoIterator<Item = (String, Vec<u8>)>) -> Self {
        let files = files.into_iter();
        let files = files.map(|(path, content)| File::Memory(path.into(), content.into()));
        Tree::from_files(files.collect())
    }

    /// Of several files with one path, the last counts.
    fn from_files(mut sorted: Vec<File>) -> Self {
        if !sorted.is_sorted_by(|one, other| one.path() < other.path()) {
            sorted.sort_by(|one, other| one.path().cmp(other.path()));
            sorted.reverse();
            sorted.dedup_by(|one, other| one.path() == other.path());
            sorted.reverse();
        }
        Tree {
            files: Arc::new(Files {
                sorted,
                ..Files::default()
            }),
            ..Tree::default()
        }
    }

    /// Returns the files below a folder, with their paths in that folder.
    pub(crate) fn subtree(&self, folder: &str) -> Self {
        let files = self.below(folder).iter().filter(|file| self.has(file));
        let files = files.map(|file| file.at(file.path()[folder.len()..].trim_start_matches('/')));
        Tree::from_files(files.collect())
    }

    /// Adds the files of another tree below a folder. They replace existing files.
    pub(crate) fn insert_tree(&mut self, folder: &str, other: &Tree) {
        if self.ignore.is_some() {
            *self = self.subtree("");
        }
        let files = other.files.sorted.iter();
        for file in files.filter(|file| !other.excludes(file.path())) {
            self.insert(match folder {
                "" => file.clone(),
                _ => file.at(&format!("{folder}/{}", file.path())),
            });
        }
    }

    /// Adds a file of another tree under a new path.
    pub(crate) fn copy_file(&mut self, path: &str, other: &Tree, other_path: &str) {
        if let Some(file) = other.get(other_path) {
            self.insert(file.at(path));
        }
    }

    fn insert(&mut self, file: File) {
        match self.position(file.path()) {
            Ok(index) => self.files_mut()[index] = file,
            Err(index) => self.files_mut().insert(index, file),
        }
    }

    fn files_mut(&mut self) -> &mut Vec<File> {
        let files = Arc::make_mut(&mut self.files);
        files.candidates.take();
        files.ignore_files.take();
        &mut files.sorted
    }

    fn position(&self, path: &str) -> Result<usize, usize> {
        let files = &self.files.sorted;
        files.binary_search_by(|file| file.path().cmp(path))
    }

    /// Also returns links, and files that are deleted or excluded.
    fn get(&self, path: &str) -> Option<&File> {
        self.files.sorted.get(self.position(path).ok()?)
    }

    fn has(&self, file: &File) -> bool {
        file.is_file() && !self.excludes(file.path())
    }

    fn file(&self, path: &str) -> Option<&File> {
        self.get(path).filter(|file| self.has(file))
    }

    /// Like `get`, for all that are below a folder.
    fn below(&self, folder: &str) -> &[File] {
        let files = self.files.sorted.as_slice();
        if folder.is_empty() {
            return files;
        }
        let prefix = format!("{folder}/");
        let files = &files[files.partition_point(|file| file.path() < prefix.as_str())..];
        &files[..files.partition_point(|file| file.path().starts_with(&prefix))]
    }

    fn ignore_files(&self) -> &[File] {
        self.files.ignore_files.get_or_init(|| {
            let files = self.files.sorted.iter();
            let files = files.filter(|file| is_ignore_file(file.path()));
            files.cloned().collect()
        })
    }

    /// Returns the artifact that source-controller creates from these files: without those that
    /// `.sourceignore` files and the source's `spec.ignore` exclude.
    pub(crate) fn artifact(&self, ignore: Option<&str>) -> Result<Self> {
        if self.ignore.is_some() {
            return self.subtree("").artifact(ignore);
        }
        let mut rules = SourceIgnore::default();
        let mut files = self.ignore_paths();
        // Parent folders first: later rules take precedence.
        files.sort_by_key(|path| parent_of(path).split('/').collect::<Vec<_>>());
        for path in files {
            // To source-controller, a byte order mark is part of the first pattern.
            rules.add(
                &String::from_utf8_lossy(&self.bytes(path)?),
                parent_of(path),
            );
        }
        rules.add(ignore.unwrap_or_default(), "");
        Ok(Tree {
            ignore: Some(Arc::new(rules)),
            ..self.clone()
        })
    }

    fn excludes(&self, path: &str) -> bool {
        self.ignore
            .as_ref()
            .is_some_and(|ignore| ignore.excludes(path))
    }

    fn excludes_folder(&self, path: &str) -> bool {
        self.ignore
            .as_ref()
            .is_some_and(|ignore| ignore.excludes_folder(path))
    }

    /// Whether a file or folder exists, but patterns exclude it from the artifact.
    pub(crate) fn ignores(&self, path: &str) -> bool {
        (self.get(path).is_some_and(File::is_file) && self.excludes(path))
            || (!path.is_empty() && !self.below(path).is_empty() && self.excludes_folder(path))
    }

    /// Whether a file exists.
    pub fn has_file(&self, path: &str) -> bool {
        self.file(path).is_some()
    }

    /// Whether a folder contains any file.
    pub fn has_folder(&self, path: &str) -> bool {
        if path.is_empty() {
            return true;
        }
        let below = self.below(path);
        let included = below.iter().filter(|file| !self.excludes(file.path()));
        let mut included = included.peekable();
        if included.peek().is_some() {
            return included.any(File::is_file);
        }
        // If a pattern excludes a folder's files but not the folder, the artifact contains an empty
        // folder.
        !below.is_empty() && !self.excludes_folder(path)
    }

    /// Returns the names of the folders in a folder, also of those that a pattern excludes.
    pub fn folders_in(&self, folder: &str) -> BTreeSet<&str> {
        let paths = self.below(folder).iter().filter_map(|file| {
            let path = file.path().strip_prefix(folder)?;
            path.trim_prefix('/').split_once('/')
        });
        paths.map(|(name, _)| name).collect()
    }

    /// Returns the paths of all files below a folder, in the order of a directory walk.
    pub fn files_below(&self, folder: &str) -> Vec<&str> {
        self.walk_order(self.below(folder).iter())
    }

    /// Like `files_below("")`, but only with the files that `is_wanted` accepts among those that may
    /// be manifests. Other files cost no time.
    pub(crate) fn configuration_files(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<&str> {
        let Files {
            sorted, candidates, ..
        } = &*self.files;
        let files = candidates.get_or_init(|| search::candidates(sorted)).iter();
        self.walk_order(files.filter(|file| is_wanted(file.path())))
    }

    /// Returns the paths of the files called `.sourceignore`.
    pub(crate) fn ignore_paths(&self) -> Vec<&str> {
        self.walk_order(self.ignore_files().iter())
    }

    fn walk_order<'t>(&self, files: impl Iterator<Item = &'t File>) -> Vec<&'t str> {
        let files = files.filter(|file| self.has(file));
        let mut paths: Vec<&str> = files.map(File::path).collect();
        paths.sort_by_cached_key(|path| path.replace('/', "\0"));
        paths
    }

    /// Returns the symbolic links below a folder that no pattern excludes.
    pub(crate) fn links_below(&self, folder: &str) -> impl Iterator<Item = &str> + use<'_> {
        let links = self.below(folder).iter().filter(|file| file.is_link());
        links.map(File::path).filter(|path| !self.excludes(path))
    }

    /// Returns the symbolic links whose paths an older tree does not have.
    pub(crate) fn added_links(&self, older: &Tree) -> impl Iterator<Item = &str> {
        let mut old = older.files.sorted.iter().map(File::path).peekable();
        let added = self.files.sorted.iter().filter(move |file| {
            let path = file.path();
            while old.next_if(|old| *old < path).is_some() {}
            old.next_if_eq(&path).is_none()
        });
        added.filter(|file| file.is_link()).map(File::path)
    }

    /// Returns the symbolic link that a path is, or leads through.
    pub(crate) fn link_on<'p>(&self, path: &'p str) -> Option<&'p str> {
        let mut paths = std::iter::successors(Some(path), |path| {
            (!path.is_empty()).then(|| parent_of(path))
        });
        paths.find(|path| self.get(path).is_some_and(File::is_link))
    }

    /// Whether a file has another content in another tree, or only one tree has it.
    pub(crate) fn differs(&self, other: &Tree, path: &str) -> bool {
        match (self.file(path), other.file(path)) {
            (Some(own), Some(other)) => match (own.blob_id(), other.blob_id()) {
                (Some(own), Some(other)) => own != other,
                _ => own.read().ok() != other.read().ok(),
            },
            (own, other) => own.is_some() != other.is_some(),
        }
    }

    /// Returns the content of a file.
    pub fn bytes(&self, path: &str) -> Result<Vec<u8>> {
        let missing = || Error::Read {
            path: PathBuf::from(path),
            source: std::io::ErrorKind::NotFound.into(),
        };
        self.file(path).ok_or_else(missing)?.read()
    }

    /// Returns the content of a file, as text.
    pub fn text(&self, path: &str) -> Result<String> {
        user_files::decode(&self.bytes(path)?)
            .map_err(|cause| Error::Encoding(path.to_owned(), cause))
    }
}

/// Checks the paths of a listing, in which the files of a folder follow each other.
#[derive(Default)]
struct PathCheck {
    /// The previous folder with its last `/`, and whether it was refused.
    folder: String,
    is_refused: bool,
}

impl PathCheck {
    fn accepts(&mut self, path: &str, accepts_folder: &mut impl FnMut(&str) -> bool) -> bool {
        let (folder, name) = path.split_at(path.rfind('/').map_or(0, |slash| slash + 1));
        if folder != self.folder {
            folder.clone_into(&mut self.folder);
            self.is_refused = (folder.strip_suffix('/')).is_some_and(|path| !accepts_folder(path));
        }
        !self.is_refused && git::is_valid_name(name)
    }
}

/// Returns paths in the format of `git::list_files`.
fn listing_of(paths: &[String]) -> String {
    let records = paths.iter().flat_map(|path| [git::UNTRACKED, path, "\0"]);
    records.collect()
}

fn is_ignore_file(path: &str) -> bool {
    path.strip_suffix(".sourceignore")
        .is_some_and(|folder| folder.is_empty() || folder.ends_with('/'))
}

/// Returns the folder that contains a file or folder.
pub(crate) fn parent_of(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(parent, _)| parent)
}

/// Whether a path is a folder, or below it.
pub(crate) fn is_within(path: &str, folder: &str) -> bool {
    folder.is_empty()
        || path
            .strip_prefix(folder)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Joins a folder and a relative path. Returns `None` if the path leaves the tree.
pub fn join(folder: &str, path: &str) -> Option<String> {
    let mut parts: Vec<&str> = folder.split('/').filter(|part| !part.is_empty()).collect();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop()?;
            }
            part => parts.push(part),
        }
    }
    Some(parts.join("/"))
}

/// Normalizes a path from the root of a tree. `..` stops at the root, as in `securejoin`, which
/// Flux uses for `spec.path`.
pub(crate) fn join_secure(path: &str) -> String {
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop();
            }
            part => parts.push(part),
        }
    }
    parts.join("/")
}

/// Returns where a file or folder of a checkout is, or would be. Fails if the way there has a link,
/// which can lead anywhere.
pub fn path_on_disk(root: &Path, path: &str) -> Result<PathBuf> {
    let mut on_disk = root.to_owned();
    for part in path.split('/') {
        on_disk.push(part);
        if !git::is_valid_path(part) || on_disk.is_symlink() {
            return Err(Error::Usage(format!(
                "`{path}` may be outside of the repository, because of `{part}`. Replace the \
                 link with a file or folder."
            )));
        }
    }
    Ok(on_disk)
}

/// Returns the paths of all files below a folder, except for git's own.
fn walk(root: &Path) -> Result<Vec<String>> {
    let mut paths = Vec::new();
    let mut folders = vec![String::new()];
    while let Some(folder) = folders.pop() {
        let path = root.join(&folder);
        let read = |source| Error::Read {
            path: path.clone(),
            source,
        };
        for entry in std::fs::read_dir(&path).map_err(read)? {
            let entry = entry.map_err(read)?;
            let Ok(name) = entry.file_name().into_string() else {
                continue;
            };
            let path = if folder.is_empty() {
                name
            } else {
                format!("{folder}/{name}")
            };
            if entry.file_type().map_err(read)?.is_dir() {
                if path.rsplit('/').next() != Some(".git") {
                    folders.push(path);
                }
            } else {
                paths.push(path);
            }
        }
    }
    Ok(paths)
}
