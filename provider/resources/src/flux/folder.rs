//! What a cluster's folder defines, and which files decide that.
//!
//! This is no build. It follows `resources` and `components` as kustomize does, and gives each
//! object its final name. That is enough to tell which objects a revision takes away.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use talos::yaml::{self, Node, Value};

use super::defined::{Defined, items, normal, scalars, text};

/// The ConfigMap that the folder shares with the attribute `values`.
pub(super) const SETTINGS: &str = "cluster-settings";

const KUSTOMIZATION_FILES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
const PLUGINS: [&str; 3] = ["generators", "transformers", "validators"];

const MAX_DEPTH: usize = 50;
/// A base counts once for each overlay that includes it.
const MAX_INCLUSIONS: usize = 20_000;

#[derive(Debug, Default)]
pub(super) struct Folder {
    /// The files and directories that its build reads, from the root of the repository.
    pub(super) inputs: BTreeSet<String>,
    pub(super) objects: BTreeSet<Defined>,
    /// The folder's own keys of [`SETTINGS`].
    pub(super) settings: BTreeMap<String, String>,
    /// The file that itself tells Flux what to sync, such as `gotk-sync.yaml`.
    pub(super) sync_file: Option<String>,
}

impl Folder {
    /// Reads a folder of the checkout at `root`. An error names the file.
    pub(super) fn read(root: &Path, path: &str) -> Result<Self, String> {
        let mut reader = Reader {
            root,
            folder: Self::default(),
            inclusions: 0,
        };
        let objects = reader.include(path, Vec::new(), 0)?;
        Ok(Self {
            objects: objects.into_iter().collect(),
            ..reader.folder
        })
    }

    fn add_input(&mut self, path: &str) {
        let mut ancestors = Path::new(path).ancestors().filter_map(Path::to_str);
        if !ancestors.any(|ancestor| self.inputs.contains(ancestor)) {
            self.inputs.insert(path.to_owned());
        }
    }

    /// Notes an object that Terraform shares with the folder.
    fn note(&mut self, file: &str, object: &Node) {
        let data = object.get("data").map(|data| &data.value);
        match (text(object, "kind"), text(object, "metadata/name"), data) {
            (Some("ConfigMap"), Some(SETTINGS), Some(Value::Map(entries))) => {
                self.settings.extend(entries.iter().filter_map(|entry| {
                    Some((entry.key.clone(), entry.value.scalar()?.to_owned()))
                }));
            }
            (Some("Kustomization"), Some("flux-system"), _) => {
                self.sync_file = Some(file.to_owned());
            }
            (Some("FluxInstance"), ..) if text(object, "spec/sync/url").is_some() => {
                self.sync_file = Some(file.to_owned());
            }
            _ => {}
        }
    }
}

struct Reader<'a> {
    root: &'a Path,
    folder: Folder,
    inclusions: usize,
}

impl Reader<'_> {
    fn documents(&self, file: &str) -> Result<Vec<Node>, String> {
        let text = user_files::read(&self.root.join(file));
        let text = text.map_err(|error| format!("`{file}`: {error}"))?;
        yaml::parse(&text).map_err(|error| format!("`{file}`, {error}"))
    }

    /// Returns the path of a reference, unless it is no file here, such as a remote base.
    fn existing(&self, directory: &str, reference: &str) -> Option<String> {
        let path = normal(&format!("{directory}/{reference}"));
        (!reference.is_empty() && self.root.join(&path).exists()).then_some(path)
    }

    /// Returns the documents of a setting that is either a file's name or the file's content.
    fn file_or_text(&self, directory: &str, setting: &str) -> Result<Vec<Node>, String> {
        match self.existing(directory, setting) {
            Some(file) if self.root.join(&file).is_file() => self.documents(&file),
            _ => yaml::parse(setting).map_err(|error| format!("a patch in `{directory}`, {error}")),
        }
    }

    /// Adds the objects of a file or a directory to `objects`. A component also changes those.
    fn include(
        &mut self,
        path: &str,
        mut objects: Vec<Defined>,
        depth: usize,
    ) -> Result<Vec<Defined>, String> {
        self.inclusions += 1;
        if depth > MAX_DEPTH {
            return Err(format!(
                "`{path}` includes itself, or lies more than {MAX_DEPTH} inclusions deep"
            ));
        }
        if self.inclusions > MAX_INCLUSIONS {
            return Err(format!(
                "the folder includes more than {MAX_INCLUSIONS} files and directories. Move \
                 some into Flux Kustomizations of their own"
            ));
        }
        if !self.root.join(path).is_dir() {
            for object in self.documents(path)? {
                self.folder.note(path, &object);
                objects.extend(Defined::of(&object));
            }
            return Ok(objects);
        }
        let files = KUSTOMIZATION_FILES.map(|name| normal(&format!("{path}/{name}")));
        if let Some(file) = files.iter().find(|file| self.root.join(file).is_file()) {
            self.folder.add_input(file);
            for kustomization in self.documents(file)? {
                // The configuration of a plugin can name further files.
                if PLUGINS.iter().any(|key| kustomization.get(key).is_some()) {
                    self.folder.add_input(path);
                }
                objects = self.kustomize(path, &kustomization, objects, depth + 1)?;
            }
            return Ok(objects);
        }
        // Flux then lists all YAML files, and all directories.
        self.folder.add_input(path);
        let unreadable = |error| format!("`{path}`: {error}");
        for entry in fs::read_dir(self.root.join(path)).map_err(unreadable)? {
            let entry = entry.map_err(unreadable)?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let is_yaml = matches!(name.rsplit_once('.'), Some((_, "yaml" | "yml")));
            if is_yaml || entry.file_type().map_err(unreadable)?.is_dir() && !name.starts_with('.')
            {
                let path = normal(&format!("{path}/{name}"));
                objects.extend(self.include(&path, Vec::new(), depth + 1)?);
            }
        }
        Ok(objects)
    }

    /// Takes the steps of a kustomization, in kustomize's order.
    fn kustomize(
        &mut self,
        directory: &str,
        kustomization: &Node,
        mut objects: Vec<Defined>,
        depth: usize,
    ) -> Result<Vec<Defined>, String> {
        for reference in scalars(kustomization) {
            // A generator's file can be written as `KEY=PATH`.
            let (_key, reference) = reference.rsplit_once('=').unwrap_or(("", reference));
            if let Some(path) = self.existing(directory, reference) {
                self.folder.add_input(&path);
            }
        }
        for key in ["resources", "bases", "components"] {
            for reference in items(kustomization, key).iter().filter_map(Node::scalar) {
                match self.existing(directory, reference) {
                    Some(path) if key == "components" => {
                        objects = self.include(&path, objects, depth)?;
                    }
                    Some(path) => objects.extend(self.include(&path, Vec::new(), depth)?),
                    None => objects.push(Defined::remote(reference)),
                }
            }
        }
        for key in ["patchesStrategicMerge", "patches", "patchesJson6902"] {
            for entry in items(kustomization, key) {
                let setting = (entry.scalar().or(text(entry, "path"))).or(text(entry, "patch"));
                for patch in self.file_or_text(directory, setting.unwrap_or_default())? {
                    Defined::patch(&mut objects, entry.get("target"), &patch);
                }
            }
        }
        // These can do anything, so each change of theirs counts for every object.
        let mut unknown = Vec::new();
        let entries = ["transformers", "replacements"].map(|key| items(kustomization, key));
        for entry in entries.into_iter().flatten() {
            let documents = match entry.scalar().or(text(entry, "path")) {
                Some(setting) => self.file_or_text(directory, setting)?,
                None => vec![entry.clone()],
            };
            unknown.extend(documents.iter().map(|document| scalars(document).join(" ")));
        }
        for object in &mut objects {
            object.rename(kustomization);
            object.mark(&unknown);
        }
        Ok(objects)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder(files: &[(&str, &str)]) -> Folder {
        read(files).unwrap()
    }

    fn read(files: &[(&str, &str)]) -> Result<Folder, String> {
        let root = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = root.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        Folder::read(root.path(), "clusters/a")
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
            ("clusters/base/kustomization.yml", "resources: [shop.yaml]"),
            ("clusters/base/shop.yaml", SHOP),
            ("shared/b.txt", ""),
        ]);
        assert_eq!(names(&folder), ["https://example.com/x", "shop"]);
        let inputs = Vec::from_iter(folder.inputs);
        let own = "clusters/a/kustomization.yaml";
        assert_eq!(inputs, [own, "clusters/base", "shared/b.txt"]);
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
    fn refuses_a_cycle_and_a_folder_that_doubles_at_each_level() {
        let cycle = [("clusters/a/kustomization.yaml", "resources: [., .]")];
        assert!(read(&cycle).unwrap_err().contains("includes itself"));

        let level = |number| {
            let next = format!("../{}", number + 1);
            let file = format!("clusters/{number}/kustomization.yaml");
            (file, format!("resources: [{next}, {next}]"))
        };
        let levels: Vec<_> = (0..40).map(level).collect();
        let mut files = vec![("clusters/a/kustomization.yaml", "resources: [../0]")];
        files.extend(levels.iter().map(|(file, text)| (&**file, &**text)));
        assert!(read(&files).unwrap_err().contains("more than 20000"));
    }
}
