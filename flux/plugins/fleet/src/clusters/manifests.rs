//! Reads the manifests of a repository.

use inferadb_go_compat::yaml::{self, Node};

use crate::kubernetes::object::Object;
use crate::repository::tree::Tree;
use crate::runtime::parallel::parallel_map_short;

/// A YAML file with its documents.
pub(crate) struct File {
    pub(crate) path: String,
    pub(crate) nodes: Vec<Node>,
    pub(crate) objects: Vec<Object>,
}

/// Reads the manifests whose path and text pass `is_relevant`. Leaves out files that cannot be
/// read, which the build reports.
pub(crate) fn read(tree: &Tree, is_relevant: impl Fn(&str, &str) -> bool + Sync) -> Vec<File> {
    let paths = tree.configuration_files(is_manifest);
    let read = |path: &&str| {
        let text = tree
            .text(path)
            .ok()
            .filter(|text| is_relevant(path, text))?;
        let nodes = yaml::parse(&text).ok()?;
        let objects = nodes.iter().map(|node| Object(node.to_json())).collect();
        Some(File {
            path: (*path).to_owned(),
            nodes,
            objects,
        })
    };
    parallel_map_short(&paths, 64, read)
        .into_iter()
        .flatten()
        .collect()
}

/// Whether a file is YAML, and not in a hidden folder, which belongs to another tool.
pub(super) fn is_manifest(path: &str) -> bool {
    matches!(path.rsplit_once('.'), Some((_, "yaml" | "yml")))
        && !path.starts_with('.')
        && !path.contains("/.")
}

/// Whether a text may contain a Flux Kustomization. CustomResourceDefinitions mention the group,
/// but not as an API version.
pub(crate) fn mentions_kustomization(text: &str) -> bool {
    text.contains("kustomize.toolkit.fluxcd.io/v1")
}
