//! A file that a command writes, and the header that says which environment owns it.

use inferadb_fleet::repository::tree::{GENERATED, Tree};

/// The folders that can contain files with a header.
const FOLDERS: [&str; 7] = [
    ".github",
    ".gitlab",
    "flux/clusters",
    "scripts",
    "secrets",
    "terraform/accounts",
    "terraform/environments",
];

/// A file as it should be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GeneratedFile {
    /// The path in the repository.
    pub path: String,
    /// The whole content.
    pub content: String,
    /// The first line that differs in the working tree, or `None` if the file is up to date.
    pub stale_line: Option<usize>,
    /// Whether the repository lacks the file, so that writing it must replace nothing.
    pub(crate) is_new: bool,
}

impl GeneratedFile {
    pub(crate) fn new(tree: &Tree, path: String, content: String) -> Self {
        let old = tree.text(&path).unwrap_or_default();
        let same_lines = old
            .lines()
            .zip(content.lines())
            .take_while(|(old, new)| old == new)
            .count();
        let stale_line = (!old.lines().eq(content.lines())).then_some(same_lines + 1);
        Self {
            is_new: !tree.has_file(&path),
            path,
            content,
            stale_line,
        }
    }
}

pub(crate) fn header(environment: &str) -> String {
    format!("{GENERATED}{environment}.yaml by `flux inferadb init {environment}`. Do not edit.\n\n")
}

/// Returns the environment that a file's header names.
pub(crate) fn source_of(text: &str) -> Option<&str> {
    Some(
        text.lines()
            .next()?
            .strip_prefix(GENERATED)?
            .split_once(".yaml")?
            .0,
    )
}

/// Returns the path of each file with a header, and its environment.
pub(crate) fn with_header(tree: &Tree) -> impl Iterator<Item = (&str, String)> {
    FOLDERS
        .into_iter()
        .flat_map(|folder| tree.files_below(folder))
        // Terraform downloads the modules' whole repository, which has generated files too.
        .filter(|path| !path.contains("/.terraform/"))
        .filter_map(|path| Some((path, source_of(&tree.text(path).ok()?)?.to_owned())))
}
