//! The folders of the repository from which Terraform reads an environment's configuration.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;

use inferadb_fleet::repository::tree::join;
use regex::Regex;

use crate::environment::Environment;

/// The ends of the names of the files that Terraform or OpenTofu loads from a module's folder.
pub const EXTENSIONS: [&str; 4] = [".tf", ".tf.json", ".tofu", ".tofu.json"];

/// The `source` of a local module, in HCL or JSON. A match in a comment only adds a folder.
static LOCAL_SOURCE: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"\bsource"?\s*[=:]\s*"(\.\.?/[^"]*)""#).ok());

/// Returns the environment's roots, and each module of the repository that they call. It reads the
/// disk, because Terraform also loads the files that Git ignores.
pub fn source_folders(environment: &Environment, root: &Path) -> BTreeSet<String> {
    let regions = environment.regions().iter();
    let mut pending: Vec<String> = regions.map(|it| environment.region_folder(it)).collect();
    pending.extend(environment.account_folder());
    let mut folders = BTreeSet::new();
    while let Some(folder) = pending.pop() {
        if folders.contains(&folder) {
            continue;
        }
        let text = configuration(&root.join(&folder));
        let calls = LOCAL_SOURCE.iter().flat_map(|it| it.captures_iter(&text));
        let called = calls.filter_map(|call| join(&folder, &call[1]));
        pending.extend(called.filter(|it| !it.is_empty()));
        folders.insert(folder);
    }
    folders
}

/// Returns the text of all files of a module. Terraform itself reports those that it cannot read.
pub fn configuration(folder: &Path) -> String {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let files = entries.filter(|entry| {
        let name = entry.file_name();
        (EXTENSIONS.iter()).any(|end| name.as_encoded_bytes().ends_with(end.as_bytes()))
    });
    files
        .filter_map(|entry| user_files::read(&entry.path()).ok())
        .collect()
}
