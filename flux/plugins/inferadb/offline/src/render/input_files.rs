//! Finds the files that a build uses, by following the references in `kustomization.yaml` files. They determine the cache key,
//! and are the only files that kustomize gets to see.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Map, Value, json};

use super::build_error::line_of_reference;
use super::document::Document;
use super::kustomization_file::{KUSTOMIZATION_FILE_NAMES, KustomizationFile};
use super::merged_lists;
use super::remote::{self, RemoteReference};
use super::renderer::Rendered;
use crate::error::{Error, Result};
use crate::sops;
use crate::tree::{Tree, join};
use crate::yaml;

/// The files that a build uses.
#[derive(Default)]
pub(crate) struct InputFiles {
    /// Contents by path.
    pub(crate) files: BTreeMap<String, Vec<u8>>,
    /// Whether the build may use other files too: configurations of transformers and generators have their own references.
    pub(crate) needs_all: bool,
    /// Whether the generated `kustomization.yaml` refers to the file of `merged_lists`.
    pub(crate) needs_merged_lists: bool,
    /// References to missing files, each with the file that contains it.
    pub(crate) missing: Vec<(String, String)>,
    /// Files that generators include as they are, whether or not they are YAML.
    pub(crate) opaque: BTreeSet<String>,
    /// Remote files, which the build does without.
    pub(crate) remote: Vec<RemoteReference>,
    /// Files that no `kustomization.yaml` refers to.
    unreferenced: BTreeSet<String>,
}

impl InputFiles {
    /// Adds the remaining files of the source.
    pub(super) fn add_all(&mut self, tree: &Tree) -> Result<()> {
        for path in tree.files_below("") {
            if !self.files.contains_key(path) {
                self.files.insert(path.to_owned(), tree.bytes(path)?);
                self.unreferenced.insert(path.to_owned());
            }
        }
        self.needs_all = true;
        Ok(())
    }

    /// Returns the result of the build. Fails if everything that it contains is remote.
    pub(super) fn rendered(&self, documents: Arc<Vec<Document>>) -> Result<Rendered> {
        match self.remote.first() {
            Some(remote) if documents.is_empty() => Err(remote.to_error()),
            _ => Ok(Rendered { documents, files: self.referenced(), remote: self.remote.clone() }),
        }
    }

    /// Returns the files that a `kustomization.yaml` refers to.
    pub(super) fn referenced(&self) -> Vec<String> {
        self.files.keys().filter(|path| !self.unreferenced.contains(*path)).cloned().collect()
    }
}

/// Collects the files that a generated `kustomization.yaml` uses. With `decrypts`, values that SOPS encrypted are replaced with
/// placeholders.
pub(super) fn collect(tree: &Tree, folder: &str, kustomization: &KustomizationFile, decrypts: bool) -> Result<InputFiles> {
    let folders = BTreeSet::from([folder.to_owned()]);
    let mut collector =
        Collector { tree, decrypts, folders, has_patches: false, has_schema: false, input: InputFiles::default() };
    collector.add_references(folder, &kustomization.path, &kustomization.content)?;
    // Kustomize reports an error if there is more than one.
    for path in KUSTOMIZATION_FILE_NAMES.iter().filter_map(|name| join(folder, name)).filter(|path| tree.has_file(path)) {
        collector.input.files.insert(path.clone(), tree.bytes(&path)?);
    }
    let mut input = collector.input;
    let mut content = kustomization.content.clone();
    input.needs_merged_lists = collector.has_patches && !collector.has_schema && !input.needs_all;
    if input.needs_merged_lists {
        content.insert("openapi".to_owned(), json!({"path": merged_lists::FILE_NAME}));
    }
    input.files.insert(kustomization.path.clone(), Value::Object(content).to_string().into_bytes());
    let stand_ins = remote::replace(&mut input.files, &input.remote);
    input.unreferenced.extend(stand_ins);
    Ok(input)
}

struct Collector<'t> {
    tree: &'t Tree,
    decrypts: bool,
    /// The folders whose `kustomization.yaml` was followed.
    folders: BTreeSet<String>,
    has_patches: bool,
    /// Whether a `kustomization.yaml` chooses a schema.
    has_schema: bool,
    input: InputFiles,
}

impl Collector<'_> {
    fn add_folder(&mut self, folder: &str) -> Result<()> {
        if !self.folders.insert(folder.to_owned()) {
            return Ok(());
        }
        for path in KUSTOMIZATION_FILE_NAMES.iter().filter_map(|name| join(folder, name)) {
            if !self.tree.has_file(&path) {
                continue;
            }
            let bytes = self.tree.bytes(&path)?;
            // Kustomize reports invalid files.
            let node = std::str::from_utf8(&bytes).ok().and_then(|text| yaml::parse_one(text).ok());
            self.input.files.insert(path.clone(), bytes);
            if let Some(Value::Object(content)) = node.map(|node| node.to_json()) {
                self.add_references(folder, &path, &content)?;
            }
        }
        Ok(())
    }

    /// Follows the references in the `kustomization.yaml` at `path`.
    fn add_references(&mut self, folder: &str, path: &str, content: &Map<String, Value>) -> Result<()> {
        for field in ["resources", "components", "bases"] {
            for reference in strings(get(content, field)) {
                // A component changes other objects, so they cannot be built without it.
                if field != "components" && self.is_remote_file(folder, reference) {
                    self.add_remote(path, reference);
                } else {
                    self.add_resource(folder, path, reference)?;
                }
            }
        }
        for field in ["generators", "transformers", "validators"] {
            for reference in strings(get(content, field)) {
                self.input.needs_all = true;
                if reference.contains('\n') {
                    self.check_plugins(folder, path, reference)?;
                    continue;
                }
                self.add_resource(folder, path, reference)?;
                if let Some(file) = join(folder, reference).filter(|file| self.tree.has_file(file)) {
                    self.check_plugins(folder, &file, &self.tree.text(&file)?)?;
                }
            }
        }
        self.input.needs_all |= content.keys().any(|key| key.to_ascii_lowercase().starts_with("helm"));
        for field in ["crds", "configurations", "patchesStrategicMerge"] {
            for reference in strings(get(content, field)) {
                self.add_file(folder, path, reference, None)?;
            }
        }
        for field in ["patches", "patchesJson6902", "replacements"] {
            for item in items(get(content, field)) {
                if let Some(reference) = get_in(item, "path").and_then(Value::as_str) {
                    let format = (field == "patches").then(|| sops::Format::from_path(reference));
                    self.add_file(folder, path, reference, format)?;
                }
            }
        }
        self.has_patches |= ["patches", "patchesStrategicMerge"].iter().any(|field| get(content, field).is_some());
        let schema = get(content, "openapi");
        self.has_schema |= schema.is_some();
        if let Some(reference) = schema.and_then(|schema| get_in(schema, "path")).and_then(Value::as_str) {
            self.add_file(folder, path, reference, None)?;
        }
        for (field, is_secret) in [("configMapGenerator", false), ("secretGenerator", true)] {
            for item in items(get(content, field)) {
                for reference in strings(get_in(item, "files")) {
                    let (key, file) = reference.split_once('=').unwrap_or((reference, reference));
                    if self.is_remote_file(folder, file) {
                        self.add_remote(path, file);
                        continue;
                    }
                    self.input.opaque.extend(join(folder, file));
                    self.add_file(folder, path, file, is_secret.then(|| sops::Format::from_path(key)))?;
                }
                for reference in strings(get_in(item, "envs")).chain(get_in(item, "env").and_then(Value::as_str)) {
                    self.input.opaque.extend(join(folder, reference));
                    self.add_file(folder, path, reference, is_secret.then(|| sops::Format::of_env_file(reference)))?;
                }
            }
        }
        Ok(())
    }

    /// Checks that the configuration of generators or transformers refers to no file outside of the source.
    fn check_plugins(&self, folder: &str, path: &str, text: &str) -> Result<()> {
        // Kustomize reports invalid files.
        let documents = yaml::parse(text).unwrap_or_default();
        documents.iter().try_for_each(|document| self.check_plugin(folder, path, &document.to_json()))
    }

    fn check_plugin(&self, folder: &str, path: &str, value: &Value) -> Result<()> {
        match value {
            Value::Object(map) => {
                for (key, value) in map {
                    let key = key.to_ascii_lowercase();
                    // These contain paths to fields, not to files.
                    if key == "fieldspecs" || key == "fieldpaths" {
                        continue;
                    }
                    let is_file = ["path", "paths", "file", "files", "env", "envs"].contains(&key.as_str());
                    for name in value.as_str().into_iter().chain(strings(Some(value))).filter(|_| is_file) {
                        self.check_inside(folder, path, name.split_once('=').map_or(name, |(_, file)| file))?;
                    }
                    self.check_plugin(folder, path, value)?;
                }
                Ok(())
            }
            Value::Array(items) => items.iter().try_for_each(|item| self.check_plugin(folder, path, item)),
            _ => Ok(()),
        }
    }

    /// Rejects references to files outside of the source. Flux does not read them, but kustomize would read any file on this
    /// machine.
    fn check_inside(&self, folder: &str, path: &str, reference: &str) -> Result<()> {
        if reference.contains('\n') || (!reference.starts_with('/') && join(folder, reference).is_some()) || is_remote(reference)
        {
            return Ok(());
        }
        let line = line_of_reference(self.tree, path, reference).unwrap_or(1);
        Err(Error::Outside { path: path.to_owned(), line, reference: reference.to_owned() })
    }

    /// Adds a file, or a folder with a `kustomization.yaml`.
    fn add_resource(&mut self, folder: &str, path: &str, reference: &str) -> Result<()> {
        self.check_inside(folder, path, reference)?;
        if let Some(target) = join(folder, reference) {
            if self.tree.has_file(&target) {
                return self.add_file(folder, path, reference, None);
            }
            if self.tree.has_folder(&target) {
                return self.add_folder(&target);
            }
        }
        if is_remote(reference) {
            return Err(self.remote(path, reference).to_error());
        }
        self.input.missing.push((path.to_owned(), reference.to_owned()));
        Ok(())
    }

    fn is_remote_file(&self, folder: &str, reference: &str) -> bool {
        let exists = |target: String| self.tree.has_file(&target) || self.tree.has_folder(&target);
        is_remote(reference) && !join(folder, reference).is_some_and(exists)
    }

    fn remote(&self, path: &str, reference: &str) -> RemoteReference {
        let line = line_of_reference(self.tree, path, reference).unwrap_or(1);
        RemoteReference { path: path.to_owned(), line, reference: reference.to_owned() }
    }

    fn add_remote(&mut self, path: &str, reference: &str) {
        let remote = self.remote(path, reference);
        if !self.input.remote.contains(&remote) {
            self.input.remote.push(remote);
        }
    }

    /// Adds a file that `from` refers to. If it has a format and is encrypted, its values are replaced with placeholders.
    fn add_file(&mut self, folder: &str, from: &str, reference: &str, format: Option<sops::Format>) -> Result<()> {
        self.check_inside(folder, from, reference)?;
        let Some(path) = join(folder, reference).filter(|path| self.tree.has_file(path)) else {
            if is_remote(reference) {
                return Err(self.remote(from, reference).to_error());
            }
            self.input.missing.push((from.to_owned(), reference.to_owned()));
            return Ok(());
        };
        let bytes = self.tree.bytes(&path)?;
        match format.filter(|_| self.decrypts).and_then(|format| sops::mask_file(&bytes, format)) {
            Some(masked) => _ = self.input.files.insert(path, masked),
            // Keeps a version with placeholders: Flux decrypts the file on disk, so all references see it decrypted.
            None => _ = self.input.files.entry(path).or_insert(bytes),
        }
        Ok(())
    }
}

/// Returns a field. Like Go's JSON decoder, it ignores the case of the name.
fn get<'v>(content: &'v Map<String, Value>, name: &str) -> Option<&'v Value> {
    content.get(name).or_else(|| content.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value))
}

fn get_in<'v>(item: &'v Value, name: &str) -> Option<&'v Value> {
    get(item.as_object()?, name)
}

fn items(value: Option<&Value>) -> impl Iterator<Item = &Value> {
    value.and_then(Value::as_array).into_iter().flatten()
}

fn strings(value: Option<&Value>) -> impl Iterator<Item = &str> {
    items(value).filter_map(Value::as_str)
}

fn is_remote(reference: &str) -> bool {
    let lower = reference.to_ascii_lowercase();
    lower.contains("://")
        || lower.contains("?ref=")
        || lower.contains(".git//")
        || ["git@", "git::", "gh:", "github.com"].iter().any(|prefix| lower.starts_with(prefix))
}
