//! What a cluster's folder defines, and which files decide that.
//!
//! This is no build. It follows `resources` and `components` as kustomize does, and reads each
//! object as it is written. That is enough to tell which objects a revision takes away.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use talos::yaml::{self, Node, Value};

/// The ConfigMap that the folder shares with the attribute `values`.
pub(super) const SETTINGS: &str = "cluster-settings";

const KUSTOMIZATION_FILES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// The fields of `spec` that make Flux replace all that a Kustomization or a HelmRelease has applied.
const IDENTITY: [&str; 5] = [
    "path",
    "sourceRef/name",
    "targetNamespace",
    "releaseName",
    "storageNamespace",
];

/// An object in the folder. If a field differs, Flux takes it for another object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Defined {
    pub(super) kind: String,
    pub(super) namespace: Option<String>,
    pub(super) name: String,
    /// Its fields of [`IDENTITY`].
    pub(super) spec: BTreeMap<String, String>,
    /// A digest of the settings of kustomize that may rename or remove it.
    pub(super) renames: Option<String>,
}

/// What the kustomizations above a file do to its objects.
#[derive(Clone, Default)]
struct Transformers {
    namespace: Option<String>,
    /// Prefixes, suffixes, and patches that delete.
    renames: String,
}

/// Returns the fields of [`IDENTITY`] that a `spec` has.
pub(super) fn identity<'a>(field: impl Fn(&str) -> Option<&'a str>) -> BTreeMap<String, String> {
    let entry = |key: &&str| Some(((*key).to_owned(), normal(field(key)?)));
    IDENTITY.iter().filter_map(entry).collect()
}

#[derive(Debug, Default)]
pub(super) struct Folder {
    /// The folder, and what it includes from elsewhere, from the root of the repository.
    pub(super) inputs: BTreeSet<String>,
    pub(super) objects: BTreeSet<Defined>,
    /// The folder's own keys of [`SETTINGS`].
    pub(super) settings: BTreeMap<String, String>,
    /// The file that itself tells Flux what to sync, such as `gotk-sync.yaml`.
    pub(super) sync_file: Option<String>,
    visited: BTreeSet<String>,
}

/// Returns a path without `.`, `..` and empty parts. It never leaves the repository.
pub(super) fn normal(path: &str) -> String {
    let mut parts = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }
    parts.join("/")
}

fn text<'a>(node: &'a Node, path: &[&str]) -> Option<&'a str> {
    let found = path.iter().try_fold(node, |node, key| node.get(key));
    found?.scalar()
}

/// Returns all scalars in a node, without the keys.
fn scalars(node: &Node) -> Vec<&str> {
    match &node.value {
        Value::Scalar(scalar) => vec![scalar.text.as_str()],
        Value::List(items) => items.iter().flat_map(scalars).collect(),
        Value::Map(entries) => (entries.iter().flat_map(|entry| scalars(&entry.value))).collect(),
    }
}

fn read(root: &Path, file: &str) -> Result<String, String> {
    user_files::read(&root.join(file)).map_err(|error| format!("`{file}`: {error}"))
}

fn documents(root: &Path, file: &str) -> Result<Vec<Node>, String> {
    yaml::parse(&read(root, file)?).map_err(|error| format!("`{file}`, {error}"))
}

impl Folder {
    /// Reads a folder of the checkout at `root`. An error names the file.
    pub(super) fn read(root: &Path, path: &str) -> Result<Self, String> {
        let mut folder = Self::default();
        folder.add_input(path);
        folder.add(root, path, &Transformers::default())?;
        Ok(folder)
    }

    fn add_input(&mut self, path: &str) {
        let mut inputs = self.inputs.iter();
        if !inputs.any(|input| Path::new(path).starts_with(input)) {
            self.inputs.insert(path.to_owned());
        }
    }

    /// Adds a file or a directory.
    fn add(&mut self, root: &Path, path: &str, above: &Transformers) -> Result<(), String> {
        if !self.visited.insert(path.to_owned()) {
            return Ok(());
        }
        if !root.join(path).is_dir() {
            for object in documents(root, path)? {
                self.add_object(path, &object, above);
            }
            return Ok(());
        }
        let files = KUSTOMIZATION_FILES.map(|name| normal(&format!("{path}/{name}")));
        if let Some(file) = files.iter().find(|file| root.join(file).is_file()) {
            let mut kustomizations = documents(root, file)?.into_iter();
            return kustomizations
                .try_for_each(|document| self.add_kustomization(root, path, &document, above));
        }
        // Flux then lists all YAML files, and all directories.
        let unreadable = |error| format!("`{path}`: {error}");
        for entry in fs::read_dir(root.join(path)).map_err(unreadable)? {
            let entry = entry.map_err(unreadable)?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let is_yaml = matches!(name.rsplit_once('.'), Some((_, "yaml" | "yml")));
            let is_directory = entry.file_type().map_err(unreadable)?.is_dir();
            if is_yaml || is_directory && !name.starts_with('.') {
                self.add(root, &normal(&format!("{path}/{name}")), above)?;
            }
        }
        Ok(())
    }

    fn add_kustomization(
        &mut self,
        root: &Path,
        directory: &str,
        kustomization: &Node,
        above: &Transformers,
    ) -> Result<(), String> {
        let of = |keys: &[&str]| -> Vec<&str> {
            let nodes = keys.iter().filter_map(|key| kustomization.get(key));
            nodes.flat_map(scalars).collect()
        };
        // A generator's file can be written as `KEY=PATH`. A remote base is no file here.
        let existing = |reference: &str| {
            let reference = reference
                .rsplit('=')
                .next()
                .filter(|name| !name.is_empty())?;
            let path = normal(&format!("{directory}/{reference}"));
            root.join(&path).exists().then_some(path)
        };
        let mut below = above.clone();
        let namespace = text(kustomization, &["namespace"]).map(str::to_owned);
        below.namespace = below.namespace.or(namespace);
        for key in ["namePrefix", "nameSuffix"] {
            below
                .renames
                .extend(text(kustomization, &[key]).map(|value| format!("{key}={value};")));
        }
        for patch in of(&["patches", "patchesStrategicMerge"]) {
            let file = existing(patch).and_then(|file| read(root, &file).ok());
            let patch = file.as_deref().unwrap_or(patch);
            if patch.contains("$patch") && patch.contains("delete") {
                below.renames.push_str(patch);
            }
        }
        for path in scalars(kustomization).into_iter().filter_map(existing) {
            self.add_input(&path);
        }
        let included = of(&["resources", "bases", "components"]).into_iter();
        let mut included = included.filter_map(existing);
        included.try_for_each(|path| self.add(root, &path, &below))
    }

    fn add_object(&mut self, file: &str, object: &Node, above: &Transformers) {
        let (Some(kind), Some(name)) =
            (text(object, &["kind"]), text(object, &["metadata", "name"]))
        else {
            return;
        };
        match (kind, name, object.get("data").map(|data| &data.value)) {
            ("ConfigMap", SETTINGS, Some(Value::Map(entries))) => {
                self.settings.extend(entries.iter().filter_map(|entry| {
                    Some((entry.key.clone(), entry.value.scalar()?.to_owned()))
                }));
            }
            ("Kustomization", "flux-system", _) => self.sync_file = Some(file.to_owned()),
            ("FluxInstance", ..) if text(object, &["spec", "sync", "url"]).is_some() => {
                self.sync_file = Some(file.to_owned());
            }
            _ => {}
        }
        let field = |key: &str| text(object.get("spec")?, &Vec::from_iter(key.split('/')));
        let namespace = (above.namespace.as_deref()).or(text(object, &["metadata", "namespace"]));
        let digest = || hex::encode(&Sha256::digest(&above.renames)[..8]);
        self.objects.insert(Defined {
            kind: kind.to_owned(),
            namespace: namespace.map(str::to_owned),
            name: name.to_owned(),
            spec: identity(field),
            renames: (!above.renames.is_empty()).then(digest),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder(files: &[(&str, &str)]) -> Folder {
        let root = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = root.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        Folder::read(root.path(), "clusters/a").unwrap()
    }

    fn names(folder: &Folder) -> Vec<&str> {
        folder.objects.iter().map(|object| &*object.name).collect()
    }

    const SHOP: &str = "{kind: Namespace, metadata: {name: shop}}";
    const WIKI: &str = "{kind: Namespace, metadata: {name: wiki}}";

    #[test]
    fn follows_what_kustomize_includes_and_nothing_else() {
        let folder = folder(&[
            (
                "clusters/a/kustomization.yaml",
                "resources: [../base, 'https://example.com/x']\n\
                 configMapGenerator: [{name: b, files: [key=../../shared/b.txt]}]",
            ),
            ("clusters/a/unlisted.yaml", WIKI),
            (
                "clusters/base/kustomization.yml",
                "resources: [shop.yaml, ../a]",
            ),
            ("clusters/base/shop.yaml", SHOP),
            ("shared/b.txt", ""),
        ]);
        assert_eq!(names(&folder), ["shop"]);
        let inputs = Vec::from_iter(folder.inputs);
        assert_eq!(inputs, ["clusters/a", "clusters/base", "shared/b.txt"]);
    }

    #[test]
    fn takes_all_files_without_a_kustomization() {
        let folder = folder(&[
            ("clusters/a/shop.yml", SHOP),
            ("clusters/a/README.md", "a: b: c"),
            ("clusters/a/more/wiki.yaml", WIKI),
        ]);
        assert_eq!(names(&folder), ["shop", "wiki"]);
    }

    #[test]
    fn a_rename_or_a_deleting_patch_makes_another_object() {
        let with = |line: &str| {
            let kustomization = format!("resources: [shop.yaml]\n{line}");
            let files = [
                ("clusters/a/kustomization.yaml", &*kustomization),
                ("clusters/a/shop.yaml", SHOP),
                ("clusters/a/drop.yaml", "$patch: delete"),
            ];
            folder(&files).objects
        };
        assert_eq!(with(""), with("labels: [{pairs: {a: b}}]"));
        for line in [
            "namePrefix: old-",
            "patches: [{path: drop.yaml}]",
            "patches: [{patch: '$patch: delete'}]",
        ] {
            assert!(with("").is_disjoint(&with(line)), "{line}");
        }
    }
}
