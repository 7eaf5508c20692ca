//! Format 1. A cluster's folder has no `cluster.yaml`, and has the role in `cluster-settings.yaml`.
//! Apps have no limits, and run in every region.

use std::path::{Path, PathBuf};

use inferadb_fleet::repository::tree::Tree;
use serde_json::{Value as Json, json};

use crate::generated_file::{GeneratedFile, source_of};
use crate::names::CLUSTER_SETTINGS;

/// Returns whether the text of `cluster-settings.yaml` has this format. A missing `cluster.yaml`
/// would be no safe sign, because a person can have deleted that file.
fn is_settings(text: &str) -> bool {
    text.lines().any(|line| is_line_of("DATABASE_ROLE", line))
}

fn is_line_of(key: &str, line: &str) -> bool {
    line.starts_with(&format!("  {key}:"))
}

/// Returns the text of `cluster-settings.yaml` of each of an environment's clusters.
fn settings_of(tree: &Tree, environment: &str) -> impl Iterator<Item = String> {
    let files = tree.files_below("flux/clusters").into_iter();
    files
        .filter(|path| Path::new(path).ends_with(CLUSTER_SETTINGS))
        .filter_map(|path| tree.text(path).ok())
        .filter(move |text| source_of(text) == Some(environment))
}

/// Returns whether the cluster of a region has this format, or else any cluster of an environment.
pub(super) fn has_folder(tree: &Tree, environment: &str, region: Option<&str>) -> bool {
    let is_of_region = |text: &str| {
        region.is_none_or(|region| text.contains(&format!("  REGION: {}", json!(region))))
    };
    settings_of(tree, environment).any(|text| is_settings(&text) && is_of_region(&text))
}

/// Returns whether only some of an environment's clusters have this format. A plugin of this format
/// then refuses the whole environment.
pub(crate) fn has_mixed_folders(tree: &Tree, environment: &str) -> bool {
    has_folder(tree, environment, None)
        && !settings_of(tree, environment).all(|text| is_settings(&text))
}

pub(super) fn is_release(release: &Tree) -> bool {
    release.has_folder("flux/components/cluster")
}

/// Returns the file with the role, if a cluster's folder has this format.
pub(super) fn role_settings_file(folder: &Path) -> Option<PathBuf> {
    let settings = folder.join(CLUSTER_SETTINGS);
    let text = std::fs::read_to_string(&settings).ok()?;
    is_settings(&text).then_some(settings)
}

/// Returns the settings of a cluster with the values of another role, if its folder has this format.
pub(super) fn with_role(
    tree: &Tree,
    folder: &str,
    values: &[(&str, String)],
) -> Option<GeneratedFile> {
    let path = format!("{folder}/{CLUSTER_SETTINGS}");
    let text = tree.text(&path).ok().filter(|text| is_settings(text))?;
    let replace = |line: &str| match values.iter().find(|(key, _)| is_line_of(key, line)) {
        Some((key, value)) => format!("  {key}: {}\n", json!(value)),
        None => format!("{line}\n"),
    };
    let text = text.lines().map(replace).collect();
    Some(GeneratedFile::new(tree, path, text))
}

/// Returns the keys that keep what an environment does, each with its path. A key that the user has
/// already set stays.
pub(super) fn edits(values: &Json) -> Vec<(Vec<&str>, Json)> {
    let entries = |key: &str| {
        let entries = values[key].as_object().into_iter().flatten();
        entries.filter(|(_, entry)| entry.is_object())
    };
    let permanent = entries("regions").filter(|(_, region)| region["drill"] != true);
    let permanent: Vec<&String> = permanent.map(|(name, _)| name).collect();
    let mut edits = Vec::new();
    for (name, app) in entries("apps") {
        let mut defaults = vec![("substitute", json!(true)), ("quota", unlimited_quota())];
        if permanent.len() > 1 && app["database"] != true {
            defaults.push(("regions", json!(permanent)));
        }
        defaults.retain(|(key, _)| app.get(key).is_none());
        let edit = |(key, value)| (vec!["apps", name.as_str(), key], value);
        edits.extend(defaults.into_iter().map(edit));
    }
    for (name, region) in entries("regions") {
        let path = |keys: &[&'static str]| [&["regions", name.as_str()], keys].concat();
        if region["cloud"] == "docker" && region.get("image_cache").is_none() {
            edits.push((path(&["image_cache"]), json!(false)));
        }
        let (snapshot, key) = ("restore_from", "expected_bucket_owner");
        if let Some(owner) = region[snapshot].get(key) {
            edits.push((path(&[snapshot, "aws", key]), owner.clone()));
            edits.push((path(&[snapshot, key]), Json::Null));
        }
    }
    edits
}

/// A quota cannot be turned off, but no cluster reaches these limits.
fn unlimited_quota() -> Json {
    json!({
        "cpu": 100_000,
        "memory_gib": 1_000_000,
        "storage_gib": 1_000_000,
        "pods": 100_000,
        "container_memory_gib": 100_000,
    })
}
