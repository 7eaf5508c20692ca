//! Folders with the configuration of generators, transformers or validators.

use inferadb_go_compat::yaml;
use serde_json::Value;

use super::kustomization_file::kustomization_files;
use crate::repository::tree::{Tree, join};

/// A `kustomization.yaml` that only lists files. Naming its folder is the same as naming the files.
pub(super) struct FileList {
    pub(super) path: String,
    /// Relative to the folder.
    pub(super) resources: Vec<String>,
}

impl FileList {
    /// Returns `None` if kustomize may do anything else in the folder, such as patching the
    /// configuration or reporting an error.
    pub(super) fn read(tree: &Tree, folder: &str) -> Option<Self> {
        let paths: Vec<String> = kustomization_files(tree, folder).collect();
        let [path] = <[String; 1]>::try_from(paths).ok()?;
        let content = yaml::parse_one(&tree.text(&path).ok()?).ok()?.to_json();
        let has_no_effect = |(field, value): (&String, &Value)| match field.as_str() {
            "apiVersion" => value == "kustomize.config.k8s.io/v1beta1",
            "kind" => value == "Kustomization",
            field => field == "resources",
        };
        if !content.as_object()?.iter().all(has_no_effect) {
            return None;
        }
        let file = |resource: &Value| {
            let resource = resource.as_str()?;
            tree.has_file(&join(folder, resource)?)
                .then(|| resource.to_owned())
        };
        let resources = content["resources"].as_array()?.iter().map(file);
        let resources: Vec<String> = resources.collect::<Option<_>>()?;
        (!resources.is_empty()).then_some(FileList { path, resources })
    }
}
