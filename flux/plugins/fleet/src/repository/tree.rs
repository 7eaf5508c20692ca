//! The files of a source, as they are in its artifact. They come from a checkout, a commit, or
//! memory.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::error::{Error, Result};
use crate::repository::git;
use crate::repository::source_ignore::SourceIgnore;

/// Files by path. Paths are relative and use `/`.
#[derive(Clone, Debug, Default)]
pub struct Tree {
    files: Arc<BTreeMap<String, Content>>,
    folders: Arc<BTreeSet<String>>,
    /// Excludes files from an artifact. Evaluated for each requested path, since most files of a
    /// repository never are.
    ignore: Option<Arc<SourceIgnore>>,
}

#[derive(Clone, Debug)]
enum Content {
    Disk(PathBuf),
    Memory(Arc<[u8]>),
    /// A symbolic link in a commit.
    Link,
}

impl Content {
    /// Returns whether this is a regular file. Artifacts contain no links or devices, and git also
    /// lists deleted files.
    fn is_file(&self) -> bool {
        match self {
            Content::Disk(file) => file.symlink_metadata().is_ok_and(|meta| meta.is_file()),
            Content::Memory(_) => true,
            Content::Link => false,
        }
    }

    fn is_link(&self) -> bool {
        match self {
            Content::Disk(file) => file.is_symlink(),
            Content::Memory(_) => false,
            Content::Link => true,
        }
    }
}

impl Tree {
    /// Returns the files below a folder that git tracks or would track, or all files outside of a
    /// repository.
    pub fn from_folder(root: &Path) -> Result<Self> {
        Tree::from_listing(root, git::list_files(root)?.as_deref())
    }

    /// Like `from_folder`, with the output of `git::list_files`.
    pub(crate) fn from_listing(root: &Path, listing: Option<&str>) -> Result<Self> {
        let paths = match listing {
            Some(listing) => listing
                .split('\0')
                .filter(|path| git::is_valid_path(path))
                .map(str::to_owned)
                .collect(),
            None => walk(root)?,
        };
        let mut tree = Tree::from_paths(root, paths);
        let link = |path: &String| Some((path.clone(), std::fs::read_link(root.join(path)).ok()?));
        for (path, target) in tree
            .files
            .keys()
            .filter(|path| is_ignore_file(path))
            .filter_map(link)
            .collect::<Vec<_>>()
        {
            tree.follow_link(path, &target.to_string_lossy())?;
        }
        Ok(tree)
    }

    /// Replaces a link with the file of the tree that it names. Source-controller follows no link
    /// but a `.sourceignore`.
    fn follow_link(&mut self, path: String, target: &str) -> Result<()> {
        // A `..` after a folder is refused: that folder could be a link, and then `..` leads
        // elsewhere.
        let is_direct = !target.starts_with('/')
            && target
                .split('/')
                .skip_while(|part| matches!(*part, "." | ".."))
                .all(|part| part != "..");
        let target =
            join(parent_of(&path), target).filter(|target| is_direct && self.has_file(target));
        let Some(content) = target.and_then(|target| self.files.get(&target)).cloned() else {
            return Err(Error::Usage(format!(
                "`{path}` is a link, but not to a file of the repository, so it is unknown what \
                 Flux ignores. Replace it with a file."
            )));
        };
        self.insert(path, content);
        Ok(())
    }

    /// Returns the tree with other contents for some files on disk, which are named by their
    /// canonical paths.
    pub(crate) fn with_contents(&self, contents: &[(PathBuf, String)]) -> Self {
        let mut tree = self.clone();
        for (file, text) in contents {
            let is_same = |own: &Path| {
                own.file_name() == file.file_name()
                    && own.canonicalize().is_ok_and(|own| own == *file)
            };
            for (path, content) in self.files.iter() {
                if matches!(content, Content::Disk(own) if is_same(own)) && content.is_file() {
                    tree.insert(path.clone(), Content::Memory(text.as_bytes().into()));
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
        let mut tree = Tree::default();
        for (path, content) in self
            .files
            .iter()
            .filter(|(path, _)| !deleted.contains(path))
        {
            tree.insert(path.clone(), content.clone());
        }
        for (path, text) in texts {
            tree.insert(path, Content::Memory(text.as_bytes().into()));
        }
        tree
    }

    /// Returns all files below a folder, including those that git ignores.
    pub(crate) fn from_all_files(root: &Path) -> Result<Self> {
        let mut paths = walk(root)?;
        paths.retain(|path| root.join(path).is_file());
        Ok(Tree::from_paths(root, paths))
    }

    fn from_paths(root: &Path, paths: Vec<String>) -> Self {
        let mut folders = BTreeSet::new();
        let mut last = "";
        for path in &paths {
            let folder = parent_of(path);
            if folder != last {
                add_folder(&mut folders, folder);
                last = folder;
            }
        }
        // Git lists a file from its index even if its folder has become a link.
        let links: Vec<String> = folders
            .iter()
            .filter(|folder| root.join(folder).is_symlink())
            .map(|link| format!("{link}/"))
            .collect();
        let is_behind_link = |path: &str| {
            !links.is_empty()
                && links
                    .iter()
                    .any(|link| format!("{path}/").starts_with(link))
        };
        folders.retain(|folder| !is_behind_link(folder));
        let outermost = links.iter().map(|link| link.trim_end_matches('/'));
        let outermost = outermost.filter(|link| !is_behind_link(parent_of(link)));
        let paths = paths.into_iter().filter(|path| !is_behind_link(path));
        let paths = paths.chain(outermost.map(str::to_owned));
        let files = paths
            .map(|path| (path.clone(), Content::Disk(root.join(path))))
            .collect();
        Tree {
            files: Arc::new(files),
            folders: Arc::new(folders),
            ignore: None,
        }
    }

    /// Returns the files of a commit below a folder (empty for all).
    pub fn from_commit(repository: &Path, commit: &str, folder: &str) -> Result<Self> {
        let git::Commit { files, links } = git::read_commit(repository, commit, folder)?;
        let mut tree = Tree::from_memory(files);
        for (path, target) in links {
            if is_ignore_file(&path) {
                tree.follow_link(path, &String::from_utf8_lossy(&target))?;
            } else {
                tree.insert(path, Content::Link);
            }
        }
        Ok(tree)
    }

    pub(crate) fn from_memory(files: impl IntoIterator<Item = (String, Vec<u8>)>) -> Self {
        let mut tree = Tree::default();
        for (path, content) in files {
            tree.insert(path, Content::Memory(content.into()));
        }
        tree
    }

    /// Returns the files below a folder, with their paths in that folder.
    pub(crate) fn subtree(&self, folder: &str) -> Self {
        let mut tree = Tree::default();
        for path in self.files_below(folder) {
            if let Some(content) = self.files.get(path) {
                tree.insert(
                    path[folder.len()..].trim_start_matches('/').to_owned(),
                    content.clone(),
                );
            }
        }
        tree
    }

    /// Adds the files of another tree below a folder. They replace existing files.
    pub(crate) fn insert_tree(&mut self, folder: &str, other: &Tree) {
        if self.ignore.is_some() {
            *self = self.subtree("");
        }
        for (path, content) in other.files.iter().filter(|(path, _)| !other.excludes(path)) {
            let path = if folder.is_empty() {
                path.clone()
            } else {
                format!("{folder}/{path}")
            };
            self.insert(path, content.clone());
        }
    }

    /// Adds a file of another tree under a new path.
    pub(crate) fn copy_file(&mut self, path: &str, other: &Tree, other_path: &str) {
        if let Some(content) = other.files.get(other_path) {
            self.insert(path.to_owned(), content.clone());
        }
    }

    fn insert(&mut self, path: String, content: Content) {
        add_folder(Arc::make_mut(&mut self.folders), parent_of(&path));
        Arc::make_mut(&mut self.files).insert(path, content);
    }

    /// Returns the artifact that source-controller creates from these files: without those that
    /// `.sourceignore` files and the source's `spec.ignore` exclude.
    pub(crate) fn artifact(&self, ignore: Option<&str>) -> Result<Self> {
        if self.ignore.is_some() {
            return self.subtree("").artifact(ignore);
        }
        let mut rules = SourceIgnore::default();
        let mut files: Vec<&str> = self
            .files
            .keys()
            .map(String::as_str)
            .filter(|path| is_ignore_file(path) && self.has_file(path))
            .collect();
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

    /// Whether a file or folder exists, but patterns exclude it from the artifact.
    pub(crate) fn ignores(&self, path: &str) -> bool {
        let excludes_folder = |ignore: &Arc<SourceIgnore>| ignore.excludes_folder(path);
        (self.files.get(path).is_some_and(Content::is_file) && self.excludes(path))
            || (self.folders.contains(path) && self.ignore.as_ref().is_some_and(excludes_folder))
    }

    /// Whether a file exists.
    pub fn has_file(&self, path: &str) -> bool {
        self.files.get(path).is_some_and(Content::is_file) && !self.excludes(path)
    }

    /// Whether a folder contains any file.
    pub fn has_folder(&self, path: &str) -> bool {
        let prefix = format!("{path}/");
        let below = self
            .files
            .range(prefix.clone()..)
            .take_while(|(path, _)| path.starts_with(&prefix));
        let mut below = below.filter(|(path, _)| !self.excludes(path)).peekable();
        if below.peek().is_some() {
            return below.any(|(_, content)| content.is_file());
        }
        // If a pattern excludes a folder's files but not the folder, the artifact contains an empty
        // folder.
        let excludes = |ignore: &Arc<SourceIgnore>| ignore.excludes_folder(path);
        path.is_empty()
            || (self.folders.contains(path) && !self.ignore.as_ref().is_some_and(excludes))
    }

    /// Returns the paths of all files below a folder, in the order of a directory walk.
    pub fn files_below(&self, folder: &str) -> Vec<&str> {
        let prefix = if folder.is_empty() {
            String::new()
        } else {
            format!("{folder}/")
        };
        let mut paths: Vec<&str> = self
            .files
            .range(prefix.clone()..)
            .take_while(|(path, _)| path.starts_with(&prefix))
            .filter(|(path, content)| content.is_file() && !self.excludes(path))
            .map(|(path, _)| path.as_str())
            .collect();
        paths.sort_by(|one, other| one.split('/').cmp(other.split('/')));
        paths
    }

    /// Returns the symbolic links below a folder that no pattern excludes.
    pub(crate) fn links_below<'t>(&'t self, folder: &'t str) -> impl Iterator<Item = &'t str> {
        self.files
            .range(folder.to_owned()..)
            .take_while(move |(path, _)| path.starts_with(folder))
            .filter(move |(path, content)| {
                *path != folder
                    && is_within(path, folder)
                    && content.is_link()
                    && !self.excludes(path)
            })
            .map(|(path, _)| path.as_str())
    }

    /// Returns the symbolic link that a path is, or leads through.
    pub(crate) fn link_on<'p>(&self, path: &'p str) -> Option<&'p str> {
        let mut paths = std::iter::successors(Some(path), |path| {
            (!path.is_empty()).then(|| parent_of(path))
        });
        paths.find(|path| self.files.get(*path).is_some_and(Content::is_link))
    }

    /// Returns the content of a file.
    pub fn bytes(&self, path: &str) -> Result<Vec<u8>> {
        match self
            .files
            .get(path)
            .filter(|content| content.is_file() && !self.excludes(path))
        {
            Some(Content::Disk(file)) => std::fs::read(file).map_err(|source| Error::Read {
                path: file.clone(),
                source,
            }),
            Some(Content::Memory(content)) => Ok(content.to_vec()),
            Some(Content::Link) | None => Err(Error::Read {
                path: PathBuf::from(path),
                source: std::io::ErrorKind::NotFound.into(),
            }),
        }
    }

    /// Returns the content of a file, as text.
    pub fn text(&self, path: &str) -> Result<String> {
        user_files::decode(&self.bytes(path)?)
            .map_err(|cause| Error::Encoding(path.to_owned(), cause))
    }
}

fn is_ignore_file(path: &str) -> bool {
    path.rsplit('/').next() == Some(".sourceignore")
}

/// Adds a folder and its parents.
fn add_folder(folders: &mut BTreeSet<String>, mut folder: &str) {
    while !folder.is_empty() && !folders.contains(folder) {
        folders.insert(folder.to_owned());
        folder = parent_of(folder);
    }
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
