//! The files that Flux would read for a path, found without kustomize and helm. Unlike a build,
//! this also works if files are missing, invalid or remote. In doubt, a file counts as read.

use std::collections::{BTreeMap, BTreeSet};

use inferadb_go_compat::field_path::visit_values;
use inferadb_go_compat::yaml;
use serde_json::Value;

use crate::render::kustomization::{fold_case, kustomization_files};
use crate::repository::tree::{Tree, join, join_secure, parent_of};

/// What a file does in a build. If it does both, the larger value counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    /// It only adds its own objects.
    Resource,
    /// It can change any object, as a `kustomization.yaml` or a patch does.
    Instruction,
}

pub(crate) type Files = BTreeMap<String, Role>;

/// Returns the files for the `spec.path` of a Kustomization, with its `spec.components`. If the
/// path has a variable, that can be any folder.
pub(crate) fn of_kustomization(tree: &Tree, spec: &Value) -> Files {
    let path = join_secure(spec["path"].as_str().unwrap_or_default());
    let mut folders = vec![path.clone()];
    if let Some(known) = known_part(&path) {
        let below = tree
            .files_below(known)
            .into_iter()
            .filter(|_| !known.is_empty());
        folders = below.map(|file| parent_of(file).to_owned()).collect();
    }
    let components = spec["components"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str);
    folders.extend(components.filter_map(|component| join(&path, component)));
    let mut walk = Walk {
        tree,
        files: Files::new(),
        pending: folders,
    };
    let mut seen = BTreeSet::new();
    while let Some(folder) = walk.pending.pop() {
        if seen.insert(folder.clone()) {
            walk.add_folder(&folder);
        }
    }
    walk.files
}

/// Returns the files of a chart's folder or archive, with its dependencies in the same source.
pub(crate) fn of_chart(tree: &Tree, path: &str) -> Files {
    let path = join_secure(path);
    let mut pending = vec![known_part(&path).unwrap_or(&path).to_owned()];
    let mut files = Files::new();
    let mut seen = BTreeSet::new();
    while let Some(path) = pending.pop() {
        if tree.has_file(&path) {
            files.insert(path, Role::Instruction);
            continue;
        }
        let manifest = |name: &str| join(&path, name).filter(|file| tree.has_file(file));
        if (path.is_empty() && manifest("Chart.yaml").is_none()) || !seen.insert(path.clone()) {
            continue;
        }
        files.extend(
            tree.files_below(&path)
                .into_iter()
                .map(|file| (file.to_owned(), Role::Instruction)),
        );
        for file in ["Chart.yaml", "requirements.yaml"]
            .into_iter()
            .filter_map(manifest)
        {
            for metadata in documents(tree, &file) {
                let dependencies = metadata["dependencies"].as_array().into_iter().flatten();
                pending.extend(dependencies.filter_map(|one| {
                    join(&path, one["repository"].as_str()?.strip_prefix("file://")?)
                }));
            }
        }
    }
    files
}

/// Returns the documents of a YAML file, or none if it is invalid.
pub(crate) fn documents(tree: &Tree, file: &str) -> Vec<Value> {
    tree.text(file).map_or_default(|text| parse(&text))
}

fn parse(text: &str) -> Vec<Value> {
    yaml::parse(text)
        .unwrap_or_default()
        .iter()
        .map(yaml::Node::to_json)
        .collect()
}

/// Returns the folder before the first variable or template expression of a path, if it has one.
fn known_part(path: &str) -> Option<&str> {
    path.find(['$', '<', '{'])
        .map(|start| parent_of(&path[..start]))
}

struct Walk<'t> {
    tree: &'t Tree,
    files: Files,
    /// Folders.
    pending: Vec<String>,
}

impl Walk<'_> {
    fn add(&mut self, file: &str, role: Role) {
        let existing = self.files.entry(file.to_owned()).or_insert(role);
        *existing = role.max(*existing);
    }

    fn add_folder(&mut self, folder: &str) {
        let tree = self.tree;
        let own: Vec<String> = kustomization_files(tree, folder).collect();
        if own.is_empty() {
            return self.add_manifests(folder);
        }
        for file in own {
            self.add(&file, Role::Instruction);
            let Some(Value::Object(fields)) = documents(tree, &file).into_iter().next() else {
                tree.files_below(folder)
                    .into_iter()
                    .for_each(|file| self.add(file, Role::Instruction));
                continue;
            };
            for (field, value) in &fields {
                match fold_case(field).as_str() {
                    "resources" | "bases" | "components" => {
                        self.add_list(folder, value, Role::Resource);
                    }
                    "generators" | "transformers" | "validators" => self.add_plugins(folder, value),
                    _ => self.add_mentioned(folder, value),
                }
            }
        }
    }

    /// Adds what Flux lists in a folder without a `kustomization.yaml`.
    fn add_manifests(&mut self, folder: &str) {
        for file in self.tree.files_below(folder) {
            let mut subfolders = file
                .match_indices('/')
                .map(|(end, _)| &file[..end])
                .filter(|one| one.len() > folder.len());
            match subfolders
                .find(|subfolder| kustomization_files(self.tree, subfolder).next().is_some())
            {
                Some(subfolder) => self.pending.push(subfolder.to_owned()),
                None if matches!(file.rsplit_once('.'), Some((_, "yaml" | "yml"))) => {
                    self.add(file, Role::Resource);
                }
                None => {}
            }
        }
    }

    fn add_list(&mut self, folder: &str, list: &Value, role: Role) {
        for path in list
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|path| join(folder, path.as_str()?))
        {
            if self.tree.has_file(&path) {
                self.add(&path, role);
            } else {
                self.pending.push(path);
            }
        }
    }

    /// Adds configurations of plugins, which are inline, files or folders, and the files that they
    /// name.
    fn add_plugins(&mut self, folder: &str, list: &Value) {
        let tree = self.tree;
        self.add_list(folder, list, Role::Instruction);
        for reference in list
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
        {
            let path = join(folder, reference).unwrap_or_default();
            let mut configurations = parse(reference);
            for file in tree
                .files_below(&path)
                .into_iter()
                .chain([path.as_str()])
                .filter(|file| tree.has_file(file))
            {
                self.add(file, Role::Instruction);
                configurations.extend(documents(tree, file));
            }
            for configuration in &configurations {
                self.add_mentioned(folder, configuration);
            }
        }
    }

    /// Adds each file whose path is a text in a value, so that no field needs to be known.
    fn add_mentioned(&mut self, folder: &str, value: &Value) {
        visit_values(value, &mut Vec::new(), &mut |_, value| {
            let Some(text) = value.as_str() else { return };
            // Generators take `KEY=PATH`.
            let paths = [text, text.split_once('=').map_or(text, |(_, path)| path)];
            let tree = self.tree;
            for file in paths
                .into_iter()
                .filter_map(|path| join(folder, path))
                .filter(|file| tree.has_file(file))
            {
                self.add(&file, Role::Instruction);
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn compares_the_names_of_fields_as_kustomize_does() {
        let files = [
            ("apps/kustomization.yaml", "reſources: [../base]"),
            ("base/claim.yaml", "kind: PersistentVolumeClaim"),
        ];
        let tree = Tree::from_memory(files.map(|(path, text)| (path.to_owned(), text.into())));
        let found = of_kustomization(&tree, &json!({"path": "apps"}));
        assert_eq!(found.get("base/claim.yaml"), Some(&Role::Resource));
    }
}
