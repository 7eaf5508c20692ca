//! Flux Kustomizations in the repository that no cluster includes. They are forgotten, or applied
//! by hand. Either way, nothing builds them.

use std::collections::BTreeSet;

use serde_json::json;

use crate::analysis::referenced_files;
use crate::builder::{Applier, Cluster, source_of};
use crate::clusters::manifests::{self, mentions_kustomization};
use crate::kubernetes::object::Object;
use crate::repository::location::Location;
use crate::repository::tree::{Tree, is_within, join, join_secure, parent_of};

/// The next step for such a Kustomization.
pub(crate) const ADVICE: &str = "Move the file into a cluster's folder, or add it to `resources` \
                                 in a `kustomization.yaml` that a cluster includes.";

/// A Flux Kustomization that no cluster includes.
pub(crate) struct Unreached {
    pub(crate) location: Location,
    /// As it is in the file.
    pub(crate) object: Object,
}

impl Unreached {
    /// Returns its own file, and those that it would read if its source is this repository.
    pub(crate) fn files(&self, tree: &Tree) -> BTreeSet<String> {
        referenced_files::of_kustomization(tree, &self.object.0["spec"])
            .into_keys()
            .chain([self.location.file.clone()])
            .collect()
    }
}

/// Finds the Kustomizations that none of the clusters includes, sorted by location.
pub(crate) fn find(tree: &Tree, clusters: &[Cluster]) -> Vec<Unreached> {
    let mut read: BTreeSet<&str> = clusters
        .iter()
        .map(|cluster| cluster.location.file.as_str())
        .collect();
    read.extend(
        clusters
            .iter()
            .flat_map(Cluster::appliers)
            .flat_map(|applier| &applier.files)
            .map(String::as_str),
    );
    let mut unreached = Vec::new();
    for file in manifests::read(tree, |path, text| {
        !read.contains(path) && mentions_kustomization(text)
    }) {
        let documents = file
            .nodes
            .iter()
            .zip(file.objects)
            .filter(|(_, object)| is_complete_kustomization(object));
        unreached.extend(documents.map(|(node, object)| Unreached {
            location: Location {
                file: file.path.clone(),
                line: node.line,
            },
            object,
        }));
    }
    // A Kustomization is not forgotten if a cluster builds a copy of it from another source.
    let from_folders: Vec<&Object> = clusters.iter().flat_map(from_other_folders).collect();
    unreached.retain(|one| {
        !from_folders.iter().any(|built| {
            built.name() == one.object.name() && path_of(built) == path_of(&one.object)
        })
    });
    // Nor is a variant in a cluster's folder, of which that cluster builds another one.
    unreached.retain(|one| !clusters.iter().any(|cluster| has_variant(cluster, one)));
    // Nor is an example: `.sourceignore` hides its whole folder, which belongs to no cluster.
    if !unreached.is_empty()
        && let Ok(artifact) = tree.artifact(None)
    {
        unreached.retain(|one| {
            let file = &one.location.file;
            !artifact.ignores(parent_of(file))
                || (clusters.iter()).any(|cluster| is_within(file, &cluster.folder))
        });
    }
    // The files of what was not built are unknown, so its references are followed instead.
    let mut paths: Vec<String> = clusters.iter().flat_map(unbuilt_paths).collect();
    while let Some(path) = paths.pop().filter(|_| !unreached.is_empty()) {
        let files = referenced_files::of_kustomization(tree, &json!({"path": path}));
        let reached = unreached.extract_if(.., |one| files.contains_key(&one.location.file));
        paths.extend(
            reached
                .map(|one| path_of(&one.object))
                .filter(|path| !path.is_empty()),
        );
    }
    unreached
}

fn has_variant(cluster: &Cluster, one: &Unreached) -> bool {
    let is_same = |built: &Applier| {
        built.object.id() == one.object.id() && path_of(&built.object) == path_of(&one.object)
    };
    is_within(&one.location.file, &cluster.folder) && cluster.kustomizations.iter().any(is_same)
}

/// Patches have the same kind, but rarely a source.
fn is_complete_kustomization(object: &Object) -> bool {
    object.is_flux_kustomization() && object.0["spec"]["sourceRef"]["name"].is_string()
}

fn path_of(kustomization: &Object) -> String {
    join_secure(kustomization.0["spec"]["path"].as_str().unwrap_or_default())
}

/// Returns the Kustomizations of a cluster that are built from no file of the repository.
fn from_other_folders(cluster: &Cluster) -> impl Iterator<Item = &Object> {
    let parents = cluster
        .kustomizations
        .iter()
        .filter(|applier| applier.files.is_empty() && !applier.is_resource_set());
    parents
        .flat_map(Applier::objects)
        .filter(|object| object.is_flux_kustomization())
}

/// Returns the paths in this repository that a cluster includes, but that were not built.
fn unbuilt_paths(cluster: &Cluster) -> Vec<String> {
    let is_foreign = |applier: &Applier| {
        applier.is_skipped() && !cluster.sources.has_own_url(&source_of(&applier.object))
    };
    let mut paths = Vec::new();
    for applier in cluster
        .kustomizations
        .iter()
        .filter(|applier| !applier.is_resource_set())
    {
        if applier.outcome.is_err() && !is_foreign(applier) {
            let folder = cluster.sources.root_folder();
            let path = path_of(&applier.object);
            // A failed Kustomization with the path `./` would cover all files, and hide every
            // finding.
            paths.extend(
                join(folder, &path).filter(|path| !path.is_empty() || applier.parent.is_none()),
            );
        }
        if applier.spec()["kubeConfig"].is_object() {
            let children = applier
                .objects()
                .iter()
                .filter(|object| object.is_flux_kustomization());
            paths.extend(children.map(path_of).filter(|path| !path.is_empty()));
        }
    }
    paths
}
