//! Finds the files that a build uses, by following the references in `kustomization.yaml` files.
//! They determine the cache key.
//!
//! A confined kustomize cannot read other files, whatever is missed here. One that is not confined
//! only runs if every reference is resolved, and gets each file with references as the plugin has
//! parsed it (docs/architecture-decisions/plugin.md).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inferadb_go_compat::yaml;
use inferadb_terminal::process::confinement::{self, Confinement};
use serde_json::{Map, Value, json};

use super::build_error::{line_of_reference, missing_file};
use super::document::Document;
use super::kustomization_file::{KUSTOMIZATION_FILE_NAMES, KustomizationFile, kustomization_files};
use super::merged_lists;
use super::plugin_folder::FileList;
use super::references::{self, Role, fold_case};
use super::remote::{self, RemoteReference};
use super::remote_base::Downloaded;
use super::rendered::Rendered;
use crate::downloads::Downloads;
use crate::error::{Error, Result};
use crate::repository::tree::{Tree, is_within, join};
use crate::secrets::sops;

/// The files that a build uses.
#[derive(Default)]
pub(crate) struct InputFiles {
    /// Contents by path.
    pub(crate) files: BTreeMap<String, Vec<u8>>,
    /// Whether the build may use other files too, as some references are not resolved.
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
            _ => Ok(Rendered {
                documents,
                files: self.referenced(),
                remote: self.remote.clone(),
            }),
        }
    }

    /// Returns the files that a `kustomization.yaml` refers to.
    pub(super) fn referenced(&self) -> Vec<String> {
        self.files
            .keys()
            .filter(|path| !self.unreferenced.contains(*path))
            .cloned()
            .collect()
    }
}

/// Collects the files that a generated `kustomization.yaml` uses. With `decrypts`, values that SOPS
/// encrypted are replaced with placeholders.
pub(super) fn collect(
    tree: &Tree,
    folder: &str,
    kustomization: &KustomizationFile,
    decrypts: bool,
    confinement: Confinement,
    downloads: Option<&Downloads>,
) -> Result<InputFiles> {
    let mut collector = Collector {
        tree: tree.clone(),
        downloaded: Downloaded::new(downloads),
        decrypts,
        confinement,
        folders: BTreeSet::from([folder.to_owned()]),
        has_patches: false,
        has_schema: false,
        rewritten: BTreeMap::new(),
        input: InputFiles::default(),
    };
    let mut content = kustomization.content.clone();
    collector.add_kustomization(folder, &kustomization.path, &mut content)?;
    let Collector {
        mut input,
        rewritten,
        has_patches,
        has_schema,
        tree: with_downloads,
        downloaded,
        ..
    } = collector;
    // Kustomize reports an error if there is more than one.
    for path in kustomization_files(tree, folder) {
        input.files.insert(path.clone(), tree.bytes(&path)?);
    }
    input.files.extend(rewritten);
    input.files.entry(kustomization.path.clone()).or_default();
    if input.needs_all {
        input.add_all(&with_downloads)?;
    }
    let is_downloaded = |path: &&String| downloaded.contains(path);
    let downloaded_files: Vec<String> = input.files.keys().filter(is_downloaded).cloned().collect();
    input.unreferenced.extend(downloaded_files);
    input.needs_merged_lists = has_patches && !has_schema && !input.needs_all;
    if input.needs_merged_lists {
        content.insert(
            "openapi".to_owned(),
            json!({"path": merged_lists::FILE_NAME}),
        );
    }
    input.files.insert(
        kustomization.path.clone(),
        yaml::emit_json(&Value::Object(content)).into_bytes(),
    );
    Ok(input)
}

struct Collector<'t> {
    /// The source, with what is downloaded so far.
    tree: Tree,
    downloaded: Downloaded<'t>,
    decrypts: bool,
    confinement: Confinement,
    /// The folders whose `kustomization.yaml` was followed.
    folders: BTreeSet<String>,
    has_patches: bool,
    /// Whether a `kustomization.yaml` chooses a schema.
    has_schema: bool,
    /// The `kustomization.yaml` files that kustomize gets in another form.
    rewritten: BTreeMap<String, Vec<u8>>,
    input: InputFiles,
}

/// Where a reference is written.
#[derive(Clone, Copy)]
struct Origin<'o> {
    /// The folder that it is relative to.
    folder: &'o str,
    path: &'o str,
}

impl Collector<'_> {
    fn add_folder(&mut self, origin: Origin<'_>, reference: &str, folder: &str) -> Result<()> {
        if !self.folders.insert(folder.to_owned()) {
            return Ok(());
        }
        let paths: Vec<String> = kustomization_files(&self.tree, folder).collect();
        if paths.is_empty() && self.confinement == Confinement::None {
            return self.add_missing(
                origin,
                &format!("{reference}/{}", KUSTOMIZATION_FILE_NAMES[0]),
            );
        }
        for path in paths {
            self.input
                .files
                .insert(path.clone(), self.tree.bytes(&path)?);
            let parsed = self.tree.text(&path).and_then(|text| {
                yaml::parse_one(&text)
                    .map(|node| node.to_json())
                    .map_err(|source| Error::Yaml {
                        path: path.clone(),
                        source,
                    })
            });
            let original = match parsed {
                Ok(content) => content,
                // Kustomize reports invalid files.
                Err(_) if self.confinement == Confinement::Landlock => continue,
                Err(error) => return Err(error),
            };
            let mut content = original.clone();
            if let Some(content) = content.as_object_mut() {
                self.add_kustomization(folder, &path, content)?;
            }
            if self.confinement == Confinement::None || content != original {
                self.rewritten
                    .insert(path, yaml::emit_json(&content).into_bytes());
            }
        }
        Ok(())
    }

    fn add_kustomization(
        &mut self,
        folder: &str,
        path: &str,
        content: &mut Map<String, Value>,
    ) -> Result<()> {
        let origin = Origin { folder, path };
        for key in content.keys() {
            match fold_case(key).as_str() {
                "patches" | "patchesstrategicmerge" => self.has_patches = true,
                "openapi" => self.has_schema = true,
                field if field.starts_with("helm") => self.add_unresolved(origin, key)?,
                _ => {}
            }
        }
        references::of_kustomization(content)
            .into_iter()
            .try_for_each(|(role, reference)| self.add(origin, role, reference))
    }

    /// Adds what a reference names, and replaces the reference if kustomize must get another.
    fn add(&mut self, origin: Origin<'_>, role: Role, reference: &mut String) -> Result<()> {
        self.download(origin, role, reference);
        match role {
            Role::Resource if self.is_remote_file(origin, reference) => {
                *reference = self.add_remote(origin, reference);
            }
            // A component changes other objects, so they cannot be built without it.
            Role::Resource | Role::Component => self.add_resource(origin, reference)?,
            Role::Plugins => self.add_plugins(origin, reference)?,
            Role::PatchOrInline if self.is_inline(origin, reference) => {
                self.mark_as_inline(origin, reference)?;
            }
            Role::PatchOrInline | Role::File => self.add_file(origin, reference, None)?,
            Role::Patch => {
                self.add_file(origin, reference, Some(sops::Format::from_path(reference)))?;
            }
            Role::Data { is_secret } => {
                let start = reference.find('=').map_or(0, |at| at + 1);
                let (key, file) = reference.split_at(start);
                if self.is_remote_file(origin, file) {
                    *reference = format!("{key}{}", self.add_remote(origin, file));
                    return Ok(());
                }
                let name = key.strip_suffix('=').unwrap_or(file);
                self.input.opaque.extend(join(origin.folder, file));
                self.add_file(
                    origin,
                    file,
                    is_secret.then(|| sops::Format::from_path(name)),
                )?;
            }
            Role::Env { is_secret } => {
                self.input.opaque.extend(join(origin.folder, reference));
                self.add_file(
                    origin,
                    reference,
                    is_secret.then(|| sops::Format::of_env_file(reference)),
                )?;
            }
        }
        Ok(())
    }

    /// Replaces a remote reference with the path of its download, if there is one.
    fn download(&mut self, origin: Origin<'_>, role: Role, reference: &mut String) {
        let start = match role {
            Role::Data { .. } => reference.find('=').map_or(0, |at| at + 1),
            _ => 0,
        };
        let url = &reference[start..];
        if !self.is_remote_file(origin, url) || self.is_inline(origin, url) {
            return;
        }
        let can_be_base = matches!(role, Role::Resource | Role::Component | Role::Plugins);
        if let Some(path) = self.downloaded.add(&mut self.tree, url, can_be_base) {
            let depth = origin.folder.split('/').filter(|part| !part.is_empty());
            let to_root = "../".repeat(depth.count());
            reference.replace_range(start.., &format!("{to_root}{path}"));
        }
    }

    /// Adds the configuration of generators, transformers or validators, and the files that it
    /// names.
    fn add_plugins(&mut self, origin: Origin<'_>, reference: &mut String) -> Result<()> {
        let configs = if self.is_inline(origin, reference) {
            self.add_configs(origin, reference, reference)?
        } else {
            let mut configs = Vec::new();
            for file in self.add_plugin_files(origin, reference)? {
                let text = self.tree.text(&file)?;
                // Paths in a configuration are relative to the kustomization that uses it.
                let inner = Origin {
                    path: &file,
                    ..origin
                };
                configs.extend(self.add_configs(inner, reference, &text)?);
            }
            configs
        };
        if self.confinement == Confinement::None {
            *reference = configs
                .iter()
                .map(yaml::emit_json)
                .collect::<Vec<_>>()
                .join("\n---\n");
            self.mark_as_inline(origin, reference)?;
        }
        Ok(())
    }

    /// Adds a file or folder with the configuration of plugins. Returns the files that kustomize
    /// reads as they are.
    fn add_plugin_files(&mut self, origin: Origin<'_>, reference: &str) -> Result<Vec<String>> {
        let path = self.resolve(origin, reference)?;
        if self.tree.has_file(&path) {
            self.add_file(origin, reference, None)?;
            return Ok(vec![path]);
        }
        // Kustomize rejects a folder that contains the one it comes from.
        let may_be_cycle = self.folders.iter().any(|folder| is_within(folder, &path));
        let Some(list) = FileList::read(&self.tree, &path).filter(|_| !may_be_cycle) else {
            // Other folders can generate and patch the configuration.
            self.add_resource(origin, reference)?;
            self.add_unresolved(origin, reference)?;
            return Ok(Vec::new());
        };
        let content = self.tree.bytes(&list.path)?;
        self.input.files.insert(list.path.clone(), content);
        let inner = Origin {
            folder: &path,
            path: &list.path,
        };
        let mut files = Vec::new();
        for resource in &list.resources {
            files.extend(self.add_plugin_files(inner, resource)?);
        }
        Ok(files)
    }

    /// Adds the files that the plugins in a text name. Returns their configurations, with the
    /// references that kustomize must get.
    fn add_configs(&mut self, origin: Origin<'_>, name: &str, text: &str) -> Result<Vec<Value>> {
        let Ok(documents) = yaml::parse(text) else {
            self.add_unresolved(origin, name)?;
            return Ok(Vec::new());
        };
        let mut configs: Vec<Value> = documents.iter().map(yaml::Node::to_json).collect();
        for config in &mut configs {
            let kind = config["kind"].as_str().unwrap_or("kind").to_owned();
            match references::of_plugin(config) {
                Some(references) => references
                    .into_iter()
                    .try_for_each(|(role, reference)| self.add(origin, role, reference))?,
                None => self.add_unresolved(origin, &kind)?,
            }
        }
        Ok(configs)
    }

    fn is_inline(&self, origin: Origin<'_>, reference: &str) -> bool {
        let is_yaml = || {
            reference.contains('\n')
                || yaml::parse_one(reference).is_ok_and(|node| node.to_json().is_object())
        };
        !self.exists(origin, reference) && is_yaml()
    }

    /// Keeps an inline text from naming a file. Kustomize tries invalid inline text as a path.
    fn mark_as_inline(&mut self, origin: Origin<'_>, text: &mut String) -> Result<()> {
        if self.confinement == Confinement::None {
            text.insert_str(0, "#\n");
            if text.split(['/', '\\']).any(|part| part == "..") {
                return self.add_unresolved(origin, "..");
            }
        }
        Ok(())
    }

    /// Adds a file, or a folder with a `kustomization.yaml`.
    fn add_resource(&mut self, origin: Origin<'_>, reference: &str) -> Result<()> {
        match self.resolve(origin, reference)? {
            folder if !self.tree.has_file(&folder) && self.tree.has_folder(&folder) => {
                self.add_folder(origin, reference, &folder)
            }
            _ => self.add_file(origin, reference, None),
        }
    }

    /// Adds a file. If it has a format and is encrypted, its values are replaced with placeholders.
    fn add_file(
        &mut self,
        origin: Origin<'_>,
        reference: &str,
        format: Option<sops::Format>,
    ) -> Result<()> {
        let path = self.resolve(origin, reference)?;
        if !self.tree.has_file(&path) {
            return self.add_missing(origin, reference);
        }
        let bytes = self.tree.bytes(&path)?;
        match format
            .filter(|_| self.decrypts)
            .and_then(|format| sops::mask_file(&bytes, format))
        {
            Some(masked) => _ = self.input.files.insert(path, masked),
            // Keeps a version with placeholders: Flux decrypts the file on disk, so all references
            // see it decrypted.
            None => _ = self.input.files.entry(path).or_insert(bytes),
        }
        Ok(())
    }

    /// Returns the path in the source that a reference names. Flux reads nothing outside of it.
    fn resolve(&mut self, origin: Origin<'_>, reference: &str) -> Result<String> {
        if self.is_remote_file(origin, reference) {
            return Err(self.remote(origin, reference).to_error());
        }
        let Some(path) = join(origin.folder, reference).filter(|_| !reference.starts_with('/'))
        else {
            let line = self.line(origin, reference);
            return Err(Error::Outside {
                path: origin.path.to_owned(),
                line,
                reference: reference.to_owned(),
            });
        };
        // Kustomize can read such a reference as a URL, a Windows path, or inline text.
        let has_user = reference
            .split_once('/')
            .is_some_and(|(first, _)| first.contains('@'));
        if reference.contains([':', '\\', '\n']) || has_user || is_remote(reference) {
            self.add_unresolved(origin, reference)?;
        }
        Ok(path)
    }

    fn add_missing(&mut self, origin: Origin<'_>, reference: &str) -> Result<()> {
        if self.confinement == Confinement::None {
            return Err(missing_file(
                &self.tree,
                origin.path,
                self.line(origin, reference),
                reference,
            ));
        }
        self.input
            .missing
            .push((origin.path.to_owned(), reference.to_owned()));
        Ok(())
    }

    /// Records that only kustomize knows which files something uses. Fails unless it is confined.
    fn add_unresolved(&mut self, origin: Origin<'_>, what: &str) -> Result<()> {
        if self.confinement == Confinement::None {
            let location = format!("{}:{}", origin.path, self.line(origin, what));
            return Err(Error::NotRendered(format!(
                "{location}: `{what}` can refer to any file. {}",
                confinement::ADVICE
            )));
        }
        self.input.needs_all = true;
        Ok(())
    }

    fn exists(&self, origin: Origin<'_>, reference: &str) -> bool {
        join(origin.folder, reference)
            .is_some_and(|path| self.tree.has_file(&path) || self.tree.has_folder(&path))
    }

    fn is_remote_file(&self, origin: Origin<'_>, reference: &str) -> bool {
        is_remote(reference) && !self.exists(origin, reference)
    }

    fn line(&self, origin: Origin<'_>, reference: &str) -> usize {
        line_of_reference(&self.tree, origin.path, reference).unwrap_or(1)
    }

    fn remote(&self, origin: Origin<'_>, reference: &str) -> RemoteReference {
        let failure = self.downloaded.failure(reference);
        RemoteReference {
            path: origin.path.to_owned(),
            line: self.line(origin, reference),
            reference: reference.to_owned(),
            failure: failure.map(Error::sentence),
            is_absent: failure.is_some_and(Error::is_absent),
        }
    }

    /// Adds a stand-in for a remote file, and returns the reference to it. As a manifest, it
    /// contains no objects. In a generated object, it shows what is missing.
    fn add_remote(&mut self, origin: Origin<'_>, reference: &str) -> String {
        let remote = self.remote(origin, reference);
        let position = self
            .input
            .remote
            .iter()
            .position(|known| *known == remote)
            .unwrap_or_else(|| {
                self.input.remote.push(remote);
                self.input.remote.len() - 1
            });
        let stand_in = remote::stand_in(position, reference);
        let path = join(origin.folder, &stand_in).unwrap_or_default();
        self.input.files.insert(
            path.clone(),
            format!("# {}\n", reference.escape_debug()).into_bytes(),
        );
        self.input.unreferenced.insert(path);
        stand_in
    }
}

fn is_remote(reference: &str) -> bool {
    let lower = reference.to_ascii_lowercase();
    lower.contains("://")
        || lower.contains("?ref=")
        || lower.contains(".git//")
        || ["git@", "git::", "gh:", "github.com"]
            .iter()
            .any(|prefix| lower.starts_with(prefix))
}
