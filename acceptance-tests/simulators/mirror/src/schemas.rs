//! Reads the folder of schemas, which is either downloaded or filled by hand.

use std::fs;

use test_support::folders::{SchemaFile, entries, schema_files};
use test_support::schemas;

/// Returns the definitions of all API groups that end with `suffix`, as YAML documents.
pub(crate) fn definitions_in(suffix: &str) -> String {
    let documents: Vec<String> = schema_files("crd-manifests")
        .iter()
        .filter(|schema| schema.group.ends_with(suffix))
        .map(SchemaFile::read)
        .collect();
    assert!(!documents.is_empty(), "no definitions in {suffix}");
    documents.join("\n---\n")
}

/// Returns the definition for a URL that ends with `/PLURAL.yaml` or `_PLURAL.yaml`.
pub(crate) fn definition_at(url: &str) -> String {
    let plural = url.trim_end_matches(".yaml").rsplit(['/', '_']).next();
    schema_files("crd-manifests")
        .iter()
        .find(|schema| Some(schema.name.as_str()) == plural)
        .unwrap_or_else(|| panic!("no definition for {url}"))
        .read()
}

/// Returns the archive of a chart, if the plugin has downloaded it.
pub(crate) fn downloaded_chart(name: &str, version: &str) -> Option<Vec<u8>> {
    let prefix = format!("{name}-{version}-");
    let folder = Some(schemas().join("pinned")).filter(|folder| folder.is_dir())?;
    let archive = entries(&folder).into_iter().find(|path| {
        path.is_file()
            && path
                .file_name()
                .unwrap()
                .to_string_lossy()
                .starts_with(&prefix)
    })?;
    Some(fs::read(archive).unwrap())
}
