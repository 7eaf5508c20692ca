//! Reads the folder of schemas, which is either downloaded or filled by hand.

use std::fs;
use std::path::{Path, PathBuf};

use test_support::schemas;

/// A file `GROUP/NAME.EXTENSION`.
pub(crate) struct Schema {
    pub(crate) group: String,
    pub(crate) name: String,
    path: PathBuf,
}

impl Schema {
    pub(crate) fn read(&self) -> String {
        fs::read_to_string(&self.path).unwrap()
    }
}

/// Lists `k8s` or `crd-manifests`.
pub(crate) fn list(folder: &str) -> Vec<Schema> {
    let mut all = Vec::new();
    for group in entries(&schemas().join(folder)) {
        all.extend(entries(&group).map(|path| Schema {
            group: group.file_name().unwrap().display().to_string(),
            name: path.file_stem().unwrap().display().to_string(),
            path,
        }));
    }
    all
}

/// Returns the definitions of all API groups that end with `suffix`, as YAML documents.
pub(crate) fn definitions_in(suffix: &str) -> String {
    let documents: Vec<String> = list("crd-manifests")
        .iter()
        .filter(|schema| schema.group.ends_with(suffix))
        .map(Schema::read)
        .collect();
    assert!(!documents.is_empty(), "no definitions in {suffix}");
    documents.join("\n---\n")
}

/// Returns the definition for a URL that ends with `/PLURAL.yaml` or `_PLURAL.yaml`.
pub(crate) fn definition_at(url: &str) -> String {
    let plural = url.trim_end_matches(".yaml").rsplit(['/', '_']).next();
    list("crd-manifests")
        .iter()
        .find(|schema| Some(schema.name.as_str()) == plural)
        .unwrap_or_else(|| panic!("no definition for {url}"))
        .read()
}

/// Returns the archive of a chart, if the plugin has downloaded it.
pub(crate) fn downloaded_chart(name: &str, version: &str) -> Option<Vec<u8>> {
    let prefix = format!("{name}-{version}-");
    let archive = entries(&schemas().join("pinned")).find(|path| {
        path.is_file()
            && path
                .file_name()
                .unwrap()
                .to_string_lossy()
                .starts_with(&prefix)
    })?;
    Some(fs::read(archive).unwrap())
}

/// Returns nothing if `path` is not a folder.
fn entries(path: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(path).into_iter().flatten();
    entries.map(|entry| entry.unwrap().path())
}
