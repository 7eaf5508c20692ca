//! Recognizes clusters by their folders, where nothing says what Flux syncs.

use std::collections::BTreeSet;

use inferadb_go_compat::yaml;

use super::references::References;
use super::{UnbuiltCluster, bootstrap, is_within, overlaps};
use crate::render::kustomization::{is_kustomization_file, kustomization_files};
use crate::repository::tree::{Tree, parent_of};

/// Returns the clusters that are not among the `known` ones: folders that `flux bootstrap` writes
/// to, and folders `…/clusters/NAME` beside Flux manifests. If there are no clusters at all, tries
/// folders with Flux Kustomizations, then any `…/clusters/NAME`, then folders called `cluster`.
pub(super) fn find(tree: &Tree, known: &[UnbuiltCluster]) -> Vec<UnbuiltCluster> {
    let files = manifest_files(tree);
    let has_content = |folder: &str| {
        files
            .iter()
            .any(|file| is_within(file, folder) && !bootstrap::is_controllers(file))
    };
    let is_new = |folder: &&str| !is_known(folder, known) && has_content(folder);
    // `flux bootstrap` has not filled these files yet.
    let bootstrapped: BTreeSet<&str> = files
        .iter()
        .filter_map(|file| bootstrap::folder_of(file))
        .filter(is_new)
        .collect();
    let in_clusters: BTreeSet<&str> = files
        .iter()
        .filter_map(|file| folder_in_clusters(file))
        .filter(is_new)
        .collect();
    let is_bootstrapped = |folder: &&str| bootstrapped.iter().any(|other| overlaps(folder, other));
    let in_clusters: Vec<&str> = in_clusters
        .into_iter()
        .filter(|folder| !is_bootstrapped(folder))
        .collect();
    let has_known = !known.is_empty() || !bootstrapped.is_empty();
    if in_clusters.is_empty() && has_known {
        return bootstrapped
            .into_iter()
            .map(|folder| UnbuiltCluster::assumed(tree, folder.to_owned()))
            .collect();
    }
    let references = References::read(tree);
    let in_clusters = in_clusters
        .into_iter()
        .filter(|folder| !references.is_part(folder) && may_be_synced(tree, folder));
    // Other tools have folders called `clusters` too.
    let has_flux = |folder: &&str| {
        let parent = parent_of(folder);
        let mut clusters = bootstrapped
            .iter()
            .copied()
            .chain(known.iter().map(|cluster| cluster.folder.as_str()));
        clusters.any(|cluster| is_within(cluster, parent))
            || references.has_kustomization_in(parent)
    };
    let (with_flux, without_flux): (Vec<&str>, Vec<&str>) = in_clusters.partition(has_flux);
    let split = |folders: Vec<&str>| -> Vec<String> {
        folders
            .into_iter()
            .flat_map(|folder| references.split(folder))
            .collect()
    };
    let mut folders = split(with_flux);
    if folders.is_empty() && !has_known {
        folders = by_kustomizations(&references);
    }
    if folders.is_empty() && !has_known {
        folders = split(without_flux);
    }
    if folders.is_empty() && !has_known {
        let is_cluster = |folder: &&str| is_called_cluster(folder) && !references.is_part(folder);
        let called_cluster: BTreeSet<&str> = files
            .iter()
            .map(|file| parent_of(file))
            .filter(is_cluster)
            .collect();
        folders = called_cluster.into_iter().map(str::to_owned).collect();
    }
    folders.extend(bootstrapped.iter().map(|folder| (*folder).to_owned()));
    folders
        .into_iter()
        .map(|folder| references.cluster_in(tree, folder))
        .collect()
}

/// Returns the clusters in a folder that the user has chosen, except for the `known` ones. It can
/// also be the folder of a cluster.
pub(super) fn find_in(tree: &Tree, chosen: &str, known: &[UnbuiltCluster]) -> Vec<UnbuiltCluster> {
    let files: Vec<&str> = manifest_files(tree)
        .into_iter()
        .filter(|file| is_within(file, chosen))
        .collect();
    if files.is_empty() || known.iter().any(|cluster| cluster.folder == chosen) {
        return Vec::new();
    }
    let references = References::read(tree);
    let contains_known = known
        .iter()
        .any(|cluster| is_within(&cluster.folder, chosen));
    let start = if chosen.is_empty() {
        0
    } else {
        chosen.len() + 1
    };
    let subfolder = |file: &&str| {
        file[start..]
            .find('/')
            .map(|end| file[..start + end].to_owned())
    };
    // The folder of one cluster contains files, or is called `cluster`.
    let is_cluster =
        files.iter().any(|file| subfolder(file).is_none()) || is_called_cluster(chosen);
    let mut folders = BTreeSet::new();
    if !is_cluster {
        folders = files.iter().filter_map(subfolder).collect();
        folders.retain(|folder| !is_known(folder, known) && !references.is_part(folder));
    }
    if folders.is_empty() && !contains_known {
        folders.insert(chosen.to_owned());
    }
    folders
        .into_iter()
        .map(|folder| references.cluster_in(tree, folder))
        .collect()
}

/// Returns the folders that contain Flux Kustomizations and could be those of clusters.
pub(super) fn hints(tree: &Tree) -> Vec<String> {
    References::read(tree).top_folders().into_iter().collect()
}

fn manifest_files(tree: &Tree) -> Vec<&str> {
    tree.configuration_files(super::manifests::is_manifest)
}

/// Whether Flux could build a folder. One with settings of other tools or a component of
/// kustomize only helps to set up clusters.
fn may_be_synced(tree: &Tree, folder: &str) -> bool {
    if let Some(file) = kustomization_files(tree, folder).next() {
        let documents = tree
            .text(&file)
            .ok()
            .and_then(|text| yaml::parse_one(&text).ok());
        return documents.is_none_or(|node| node.to_json()["kind"] != "Component");
    }
    let has_objects = |file: &&str| {
        let text = tree.text(file).unwrap_or_default();
        is_kustomization_file(file) || text.trim().is_empty() || text.contains("apiVersion")
    };
    let mut files = tree.files_below(folder);
    files.retain(|file| super::manifests::is_manifest(file));
    files.iter().any(has_objects)
}

fn is_called_cluster(folder: &str) -> bool {
    folder.rsplit('/').next() == Some("cluster")
}

/// Whether a folder belongs to a known cluster.
fn is_known(folder: &str, known: &[UnbuiltCluster]) -> bool {
    known.iter().any(|cluster| {
        overlaps(folder, &cluster.folder) || is_within(&cluster.location.file, folder)
    })
}

/// Returns the folder `…/clusters/NAME` that contains a file.
pub(super) fn folder_in_clusters(file: &str) -> Option<&str> {
    let start = if file.starts_with("clusters/") {
        0
    } else {
        file.find("/clusters/")? + 1
    };
    let name = start + "clusters/".len();
    file[name..].find('/').map(|end| &file[..name + end])
}

/// Returns the clusters whose Kustomizations nothing else includes. Several unrelated folders could
/// be anything.
fn by_kustomizations(references: &References) -> Vec<String> {
    let folders = references.top_folders();
    let mut common = folders.first().cloned().unwrap_or_default();
    while !folders.iter().all(|folder| is_within(folder, &common)) {
        common = parent_of(&common).to_owned();
    }
    let split = if folders.is_empty() {
        Vec::new()
    } else {
        references.split(&common)
    };
    if split == [common.as_str()] && !folders.contains(&common) {
        Vec::new()
    } else {
        split
    }
}
