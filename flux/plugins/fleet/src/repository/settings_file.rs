//! Reads `.flux-inferadb.yaml`, the settings of a repository.

use std::collections::BTreeMap;

use inferadb_go_compat::yaml::{self, Kind, Node};

use crate::error::{Error, Result};
use crate::repository::tree::{Tree, join};

const FILE: &str = ".flux-inferadb.yaml";
/// An item of `vars`. Each release has its own objects, so users' repositories have no copy.
const BOOTSTRAP: &str = "inferadb:bootstrap";
const BOOTSTRAP_OBJECTS: &str = include_str!("../../../../bootstrap.yaml");

/// Returns the settings, which are empty if there is no file.
pub(crate) fn read(repository: &Tree) -> Result<Node> {
    if !repository.has_file(FILE) {
        return Ok(Node {
            line: 1,
            kind: Kind::Null,
        });
    }
    let text = repository.text(FILE)?;
    let mut settings = yaml::parse_strict(&text);
    // A second document or a repeated key in a commit must not fail the change that removes it.
    if settings.is_err() && repository.is_commit() {
        settings = yaml::parse_one(&text);
    }
    let settings = settings.map_err(|source| Error::Yaml {
        path: FILE.to_owned(),
        source,
    })?;
    check_keys(
        &settings,
        &[
            "strict",
            "skip-rules",
            "schemas",
            "vars",
            "data-kinds",
            "sources",
            "flux",
            "substitute",
        ],
    )?;
    Ok(settings)
}

/// Returns the name and the content of each item of `vars`. A path must be a file of the repository,
/// since whoever wrote the settings may be hostile.
pub(crate) fn vars_files(repository: &Tree) -> Result<Vec<(String, String)>> {
    let settings = read(repository)?;
    let Some(entry) = settings.entry("vars") else {
        return Ok(Vec::new());
    };
    let Kind::List(items) = &entry.value.kind else {
        return Err(invalid(entry.line, "`vars` must be a list of files"));
    };
    let file = |item: &Node| {
        if item.text() == Some(BOOTSTRAP) {
            return Ok((BOOTSTRAP.to_owned(), BOOTSTRAP_OBJECTS.to_owned()));
        }
        let path = item
            .text()
            .filter(|path| !path.starts_with('/'))
            .and_then(|path| join("", path));
        let why = "this item of `vars` is not a file of the repository. Use a path relative to \
                   its root. For links, other files and those that Git ignores, use `--vars`.";
        let path = path
            .filter(|path| repository.has_file(path))
            .ok_or_else(|| invalid(item.line, why))?;
        let text = repository.text(&path)?;
        Ok((path, text))
    };
    items.iter().map(file).collect()
}

/// Returns the folders of the repository in `sources`, each with the name of its source.
pub(crate) fn source_folders(repository: &Tree) -> Result<Vec<(String, String)>> {
    let settings = read(repository)?;
    let Some(entry) = settings.entry("sources") else {
        return Ok(Vec::new());
    };
    let why = "`sources` must map KIND/NAMESPACE/NAME to a folder, relative to the root of the \
               repository. For other folders, use `--source`.";
    let Kind::Map(entries) = &entry.value.kind else {
        return Err(invalid(entry.line, why));
    };
    let folders = entries.iter().map(|entry| {
        let folder = entry.value.text().filter(|path| !path.starts_with('/'));
        folder
            .and_then(|path| join("", path))
            .filter(|_| is_source_name(&entry.key))
            .map(|folder| (entry.key.clone(), folder))
            .ok_or_else(|| invalid(entry.line, why))
    });
    folders.collect()
}

/// The minor versions of Flux 2 in `flux`.
#[derive(Default)]
pub(crate) struct FluxVersions(BTreeMap<String, u32>);

impl FluxVersions {
    /// Stands for all other clusters.
    const DEFAULT: &str = "default";

    pub(crate) fn read(repository: &Tree) -> Result<Self> {
        let minor = |node: &Node| {
            let version = node.text().map(|text| text.trim_start_matches('v'));
            version
                .and_then(|version| version.strip_prefix("2.")?.split('.').next()?.parse().ok())
                .ok_or_else(|| {
                    invalid(
                        node.line,
                        "expected a Flux version in quotes, such as \"2.8\"",
                    )
                })
        };
        let mut versions = BTreeMap::new();
        match read(repository)?.at(&["flux"]) {
            Some(Node {
                kind: Kind::Map(entries),
                ..
            }) => {
                for entry in entries {
                    versions.insert(entry.key.clone(), minor(&entry.value)?);
                }
            }
            Some(node) => _ = versions.insert(Self::DEFAULT.to_owned(), minor(node)?),
            None => {}
        }
        Ok(FluxVersions(versions))
    }

    pub(crate) fn of(&self, cluster: &str) -> Option<u32> {
        self.0.get(cluster).or(self.0.get(Self::DEFAULT)).copied()
    }
}

/// Returns the variables in `substitute`.
pub(crate) fn common_variables(repository: &Tree) -> Result<Vec<(String, String)>> {
    let settings = read(repository)?;
    let Some(entry) = settings.entry("substitute") else {
        return Ok(Vec::new());
    };
    let why = "`substitute` must map the names of variables to strings";
    let Kind::Map(entries) = &entry.value.kind else {
        return Err(invalid(entry.line, why));
    };
    let variables = entries.iter().map(|entry| {
        let value = entry.value.text().ok_or_else(|| invalid(entry.line, why))?;
        Ok((entry.key.clone(), value.to_owned()))
    });
    variables.collect()
}

/// Whether a text has the format `KIND/NAMESPACE/NAME`.
pub(crate) fn is_source_name(text: &str) -> bool {
    text.split('/').count() == 3 && !text.split('/').any(str::is_empty)
}

/// Fails unless a node is empty, or a mapping with only these keys.
pub(crate) fn check_keys(node: &Node, keys: &[&str]) -> Result<()> {
    let known = format!("`{}`", keys.join("`, `"));
    match &node.kind {
        Kind::Map(entries) => match entries
            .iter()
            .find(|entry| !keys.contains(&entry.key.as_str()))
        {
            Some(entry) => Err(invalid(
                entry.line,
                &format!("unknown setting `{}`. Use one of {known}.", entry.key),
            )),
            None => Ok(()),
        },
        Kind::Null => Ok(()),
        _ => Err(invalid(
            node.line,
            &format!("expected a mapping with {known}"),
        )),
    }
}

pub(crate) fn invalid(line: usize, why: &str) -> Error {
    Error::Usage(format!("{FILE}:{line}: {why}"))
}
