//! Generates the `kustomization.yaml` that Flux builds: the existing file of the folder, or a new
//! one that lists all manifests, with the changes from the Kustomization's `spec`.

use inferadb_go_compat::yaml;
use serde_json::{Map, Value, json};

use super::kustomization_fields::{self, KUSTOMIZATION};
use crate::error::{Error, Result};
use crate::repository::tree::{Tree, join};

/// The possible names, in the order in which Flux looks for them.
pub(crate) const KUSTOMIZATION_FILE_NAMES: [&str; 3] =
    ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// A generated `kustomization.yaml`.
pub(super) struct KustomizationFile {
    pub(super) path: String,
    pub(super) content: Map<String, Value>,
}

/// Returns the paths of a folder's `kustomization.yaml` files. Flux uses the first, and kustomize
/// refuses more than one.
pub(crate) fn kustomization_files<'t>(
    tree: &'t Tree,
    folder: &'t str,
) -> impl Iterator<Item = String> {
    KUSTOMIZATION_FILE_NAMES
        .iter()
        .filter_map(|name| join(folder, name))
        .filter(|path| tree.has_file(path))
}

/// Returns whether a path has the name of a `kustomization.yaml`.
pub(crate) fn is_kustomization_file(path: &str) -> bool {
    path.rsplit('/')
        .next()
        .is_some_and(|name| KUSTOMIZATION_FILE_NAMES.contains(&name))
}

/// Generates the `kustomization.yaml` of a folder.
pub(super) fn generate(tree: &Tree, folder: &str, spec: &Value) -> Result<KustomizationFile> {
    let (path, mut content) = match kustomization_files(tree, folder).next() {
        Some(path) => {
            let mut content = read(tree, &path)?;
            if !content.contains_key("resources") {
                // Kustomize rejects a file without resources as empty.
                content.insert("buildMetadata".to_owned(), json!(["originAnnotations"]));
            }
            (path, content)
        }
        None => (
            join(folder, KUSTOMIZATION_FILE_NAMES[0]).unwrap_or_default(),
            list_manifests(tree, folder)?,
        ),
    };
    for (field, target) in [
        ("targetNamespace", "namespace"),
        ("namePrefix", "namePrefix"),
        ("nameSuffix", "nameSuffix"),
    ] {
        if let Some(value) = spec[field].as_str() {
            content.insert(target.to_owned(), json!(value));
        }
    }
    for patch in spec["patches"].as_array().into_iter().flatten() {
        let mut added = json!({"patch": patch["patch"]});
        if patch["target"].is_object() {
            added["target"] = patch["target"].clone();
        }
        push(&mut content, "patches", added);
    }
    for component in spec["components"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
    {
        if !is_local_relative(component) {
            return Err(Error::Component(component.to_owned()));
        }
        let exists = join(folder, component)
            .is_some_and(|path| tree.has_file(&path) || tree.has_folder(&path));
        if exists || spec["ignoreMissingComponents"] != true {
            push(&mut content, "components", json!(component));
        }
    }
    for image in spec["images"].as_array().into_iter().flatten() {
        merge_image(&mut content, image);
    }
    if let Some(metadata) = spec["buildMetadata"]
        .as_array()
        .filter(|metadata| !metadata.is_empty())
    {
        content.insert("buildMetadata".to_owned(), json!(metadata));
    }
    Ok(KustomizationFile { path, content })
}

fn read(tree: &Tree, path: &str) -> Result<Map<String, Value>> {
    let node = yaml::parse_one(&tree.text(path)?).map_err(|source| Error::Yaml {
        path: path.to_owned(),
        source,
    })?;
    let mut content =
        kustomization_fields::decode(&node, KUSTOMIZATION, "").map_err(|wrong| Error::Type {
            path: path.to_owned(),
            field: wrong.field,
            expected: wrong.expected,
        })?;
    content
        .entry("apiVersion")
        .or_insert_with(|| json!("kustomize.config.k8s.io/v1beta1"));
    content
        .entry("kind")
        .or_insert_with(|| json!("Kustomization"));
    Ok(content)
}

/// Returns the file for a folder that has none. It lists all YAML files, and the subfolders with a
/// `kustomization.yaml`.
fn list_manifests(tree: &Tree, folder: &str) -> Result<Map<String, Value>> {
    let mut resources: Vec<Value> = Vec::new();
    let mut listed_folder: Option<String> = None;
    for path in tree.files_below(folder) {
        if listed_folder
            .as_ref()
            .is_some_and(|folder| path.starts_with(folder))
        {
            continue;
        }
        if let Some(subfolder) = kustomization_folder(tree, folder, path) {
            resources.push(json!(relative(folder, &subfolder)));
            listed_folder = Some(format!("{subfolder}/"));
        } else if is_yaml(path) {
            yaml::parse(&tree.text(path)?).map_err(|source| Error::Yaml {
                path: path.to_owned(),
                source,
            })?;
            resources.push(json!(relative(folder, path)));
        }
    }
    let mut content = Map::new();
    content.insert(
        "apiVersion".to_owned(),
        json!("kustomize.config.k8s.io/v1beta1"),
    );
    content.insert("kind".to_owned(), json!("Kustomization"));
    if resources.is_empty() {
        content.insert("namespace".to_owned(), json!("_placeholder"));
    } else {
        content.insert("resources".to_owned(), Value::Array(resources));
    }
    Ok(content)
}

/// Returns the topmost folder between `folder` and the file at `path` that has a
/// `kustomization.yaml`.
fn kustomization_folder(tree: &Tree, folder: &str, path: &str) -> Option<String> {
    let start = if folder.is_empty() {
        0
    } else {
        folder.len() + 1
    };
    path.match_indices('/')
        .map(|(at, _)| at)
        .filter(|at| *at >= start)
        .map(|at| &path[..at])
        .find(|inner| kustomization_files(tree, inner).next().is_some())
        .map(str::to_owned)
}

/// Case-sensitive, as in Flux.
fn is_yaml(path: &str) -> bool {
    matches!(path.rsplit_once('.'), Some((_, "yaml" | "yml")))
}

fn relative(folder: &str, path: &str) -> String {
    let rest = path.trim_prefix(folder);
    format!("./{}", rest.trim_start_matches('/'))
}

fn push(content: &mut Map<String, Value>, field: &str, value: Value) {
    if let Value::Array(items) = content.entry(field).or_insert_with(|| json!([])) {
        items.push(value);
    }
}

/// Merges an image into the entry with the same name. A tag or digest replaces both.
fn merge_image(content: &mut Map<String, Value>, image: &Value) {
    let set = |field: &str| image[field].as_str().filter(|value| !value.is_empty());
    let name = image["name"].as_str().unwrap_or_default();
    let existing = content
        .get_mut("images")
        .and_then(Value::as_array_mut)
        .and_then(|images| {
            images
                .iter_mut()
                .find(|existing| existing["name"].as_str().unwrap_or_default() == name)
                .and_then(Value::as_object_mut)
        });
    let mut new = Map::new();
    new.insert("name".to_owned(), json!(name));
    let is_new = existing.is_none();
    let entry = existing.unwrap_or(&mut new);
    if let Some(value) = set("newName") {
        entry.insert("newName".to_owned(), json!(value));
    }
    if set("newTag").or(set("digest")).is_some() {
        for field in ["newTag", "digest"] {
            match set(field) {
                Some(value) => entry.insert(field.to_owned(), json!(value)),
                None => entry.remove(field),
            };
        }
    }
    if is_new {
        push(content, "images", Value::Object(new));
    }
}

fn is_local_relative(path: &str) -> bool {
    let lower = path.to_ascii_lowercase();
    let remote = [
        "git::",
        "gh:",
        "ssh://",
        "https://",
        "http://",
        "git@",
        "github.com:",
        "github.com/",
    ];
    !remote
        .iter()
        .any(|prefix| lower.starts_with(prefix) && lower.len() > prefix.len())
        && !path.starts_with('/')
        && !lower.trim_prefix("file://").starts_with('/')
}
