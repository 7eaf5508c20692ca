//! Finds the manifests that make Flux sync this repository, and the clusters that they define.

use std::collections::BTreeMap;

use inferadb_go_compat::yaml::Node;

use super::instance::FluxInstance;
use super::layout::folder_in_clusters;
use super::manifests::{self, File, mentions_kustomization};
use super::{Definition, SyncManifest, UnbuiltCluster, bootstrap, is_within, overlaps};
use crate::kubernetes::object::{FLUX_SOURCE_GROUP, Object};
use crate::repository::location::Location;
use crate::repository::tree::{Tree, join_secure, parent_of};

/// A manifest that makes Flux sync a path, and where it is.
#[derive(Debug)]
struct LocatedSync {
    manifest: SyncManifest,
    origin: Origin,
    file: String,
    line: usize,
    path_line: usize,
}

/// Where a manifest comes from. If several sync the same folder, the first kind is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Origin {
    /// A FluxInstance.
    Instance,
    /// The values of the chart `flux-instance`.
    Chart,
    /// The Kustomization of `flux bootstrap`.
    Bootstrap,
    /// Another Kustomization with its source. It only defines a cluster if it syncs its own file.
    SelfSync,
}

/// The folder that Flux syncs.
struct SyncedFolder {
    folder: String,
    /// The folder that the artifact contains. Empty for the whole repository.
    artifact_folder: String,
}

/// Finds the clusters that manifests define.
pub(super) fn find(tree: &Tree) -> Vec<UnbuiltCluster> {
    clusters(tree, &read(tree))
}

/// Reads all manifests that may sync this repository.
fn read(tree: &Tree) -> Vec<LocatedSync> {
    let is_relevant = |path: &str, text: &str| {
        let has_chart_values = || {
            ["instance:", "sync:", "path:"]
                .iter()
                .all(|key| text.contains(key))
        };
        let may_have_source =
            || text.contains(FLUX_SOURCE_GROUP) || path.contains(bootstrap::FLUX_SYSTEM);
        text.contains("FluxInstance")
            || has_chart_values()
            || (mentions_kustomization(text) && may_have_source())
    };
    manifests::read(tree, is_relevant)
        .iter()
        .flat_map(syncs_in)
        .collect()
}

fn syncs_in(file: &File) -> Vec<LocatedSync> {
    let sync = |(node, object): (&Node, &Object)| {
        let (manifest, origin, path_in_document) = sync_manifest(object, file)?;
        // Templates are filled in before they are applied.
        let is_template = manifest.path().contains(['$', '{', '<']);
        let path_line = line_of(node, &path_in_document);
        (!is_template).then(|| LocatedSync {
            manifest,
            origin,
            file: file.path.clone(),
            line: node.line,
            path_line,
        })
    };
    let syncs = file.nodes.iter().zip(&file.objects).filter_map(sync);
    // A ResourceSet can contain them too.
    let sets = file
        .nodes
        .iter()
        .filter(|node| node.at(&["kind"]).and_then(Node::text) == Some("ResourceSet"));
    let resources = sets
        .filter_map(|set| set.at(&["spec", "resources"]))
        .flat_map(Node::items);
    let resources: Vec<(&Node, Object)> = resources
        .map(|node| (node, Object(node.to_json())))
        .collect();
    syncs
        .chain(
            resources
                .iter()
                .filter_map(|(node, object)| sync((*node, object))),
        )
        .collect()
}

/// Returns the object if it makes Flux sync a path, and the field with that path.
fn sync_manifest(
    object: &Object,
    file: &File,
) -> Option<(SyncManifest, Origin, Vec<&'static str>)> {
    if let Some(instance) = FluxInstance::from_object(object) {
        return Some((
            SyncManifest::Instance(instance),
            Origin::Instance,
            vec!["spec", "sync", "path"],
        ));
    }
    if let Some((instance, at)) = FluxInstance::from_chart(object) {
        return Some((
            SyncManifest::Instance(instance),
            Origin::Chart,
            [at, &["sync", "path"]].concat(),
        ));
    }
    let spec = &object.0["spec"];
    // With `kubeConfig`, it is for another cluster. Without a path, it is a patch.
    if !object.is_flux_kustomization()
        || spec["kubeConfig"].is_object()
        || !spec["path"].is_string()
    {
        return None;
    }
    let source = bootstrap::source_in(object, &file.objects);
    let origin = match &source {
        _ if bootstrap::is_root(object, &file.path) => Origin::Bootstrap,
        Some(_) => Origin::SelfSync,
        None => return None,
    };
    Some((
        SyncManifest::Kustomization {
            kustomization: object.clone(),
            source,
        },
        origin,
        vec!["spec", "path"],
    ))
}

/// Returns the line of a field, or else of the document.
fn line_of(node: &Node, path: &[&str]) -> usize {
    let parent = path
        .split_last()
        .and_then(|(last, parents)| Some((node.at(parents)?, *last)));
    parent
        .and_then(|(parent, last)| parent.entry(last))
        .map_or(node.line, |entry| entry.line)
}

impl LocatedSync {
    /// Returns the folder that Flux syncs, if it exists.
    fn synced_folder(&self, tree: &Tree) -> Option<SyncedFolder> {
        let path = join_secure(self.manifest.path());
        if self.manifest.source_kind() == "GitRepository" {
            let is_other_repository = path.is_empty() && self.origin == Origin::SelfSync;
            return (!is_other_repository && tree.has_folder(&path)).then(|| SyncedFolder {
                folder: path,
                artifact_folder: String::new(),
            });
        }
        // Other artifacts can contain any folder of the repository.
        if path.is_empty() {
            let folder = self
                .own_folder()
                .filter(|_| self.origin != Origin::SelfSync)?;
            return Some(SyncedFolder {
                folder: folder.to_owned(),
                artifact_folder: folder.to_owned(),
            });
        }
        let above = self
            .file
            .match_indices('/')
            .map(|(end, _)| &self.file[..end]);
        [""].into_iter().chain(above).find_map(|artifact_folder| {
            let folder = if artifact_folder.is_empty() {
                path.clone()
            } else {
                format!("{artifact_folder}/{path}")
            };
            tree.has_folder(&folder).then(|| SyncedFolder {
                folder,
                artifact_folder: artifact_folder.to_owned(),
            })
        })
    }

    /// Returns the folder of the cluster that the manifest belongs to, if its path tells.
    fn own_folder(&self) -> Option<&str> {
        let parent = parent_of(&self.file);
        if self.origin != Origin::Chart && parent.rsplit('/').next() == Some(bootstrap::FLUX_SYSTEM)
        {
            return Some(parent_of(parent));
        }
        folder_in_clusters(&self.file)
    }

    fn cluster(&self, folder: &str, artifact_folder: &str) -> UnbuiltCluster {
        UnbuiltCluster {
            name: String::new(),
            environment: None,
            folder: folder.to_owned(),
            location: Location {
                file: self.file.clone(),
                line: self.line,
            },
            artifact_folder: artifact_folder.to_owned(),
            definition: Definition::Manifest(self.manifest.clone()),
        }
    }

    fn wrong_path(&self, folder: &str) -> UnbuiltCluster {
        UnbuiltCluster {
            location: Location {
                file: self.file.clone(),
                line: self.path_line,
            },
            definition: Definition::WrongPath {
                path: self.manifest.path().to_owned(),
            },
            ..self.cluster(folder, "")
        }
    }
}

fn clusters(tree: &Tree, syncs: &[LocatedSync]) -> Vec<UnbuiltCluster> {
    let (self_syncs, syncs): (Vec<&LocatedSync>, Vec<&LocatedSync>) = syncs
        .iter()
        .partition(|sync| sync.origin == Origin::SelfSync);
    let mut by_folder: BTreeMap<String, Vec<(&LocatedSync, SyncedFolder)>> = BTreeMap::new();
    let mut wrong = Vec::new();
    for sync in syncs {
        match sync.synced_folder(tree) {
            Some(synced) => by_folder
                .entry(synced.folder.clone())
                .or_default()
                .push((sync, synced)),
            None => wrong.push(sync),
        }
    }
    let mut clusters = Vec::new();
    for (folder, mut syncs) in by_folder {
        syncs.sort_by_key(|(sync, _)| sync.origin);
        let is_owner = |(sync, _): &(&LocatedSync, SyncedFolder)| {
            sync.own_folder().is_none_or(|own| overlaps(own, &folder))
        };
        let (owners, others): (Vec<_>, Vec<_>) = syncs.into_iter().partition(is_owner);
        if let Some((owner, synced)) = owners
            .first()
            .or(others.first().filter(|_| others.len() == 1))
        {
            clusters.push(owner.cluster(&folder, &synced.artifact_folder));
            if !owners.is_empty() && owner.own_folder().is_some() {
                // The other manifests were copied from the owner's, and still have its path.
                wrong.extend(others.iter().map(|(sync, _)| *sync));
            }
            continue;
        }
        // Several clusters share a folder beside their own.
        for (sync, synced) in &others {
            let own = sync.own_folder().unwrap_or(&folder);
            if !clusters
                .iter()
                .any(|cluster: &UnbuiltCluster| cluster.folder == own)
            {
                clusters.push(sync.cluster(own, &synced.artifact_folder));
            }
        }
    }
    for sync in self_syncs {
        // A Kustomization in the folder of another cluster belongs to that cluster.
        let is_part = |synced: &SyncedFolder| {
            clusters
                .iter()
                .any(|cluster| overlaps(&cluster.folder, &synced.folder))
        };
        if let Some(synced) = sync
            .synced_folder(tree)
            .filter(|synced| is_within(&sync.file, &synced.folder) && !is_part(synced))
        {
            clusters.push(sync.cluster(&synced.folder, &synced.artifact_folder));
        }
    }
    for sync in wrong {
        let written = join_secure(sync.manifest.path());
        let folder = sync.own_folder().unwrap_or(&written);
        if !clusters
            .iter()
            .any(|cluster| overlaps(&cluster.folder, folder))
        {
            clusters.push(sync.wrong_path(folder));
        }
    }
    clusters
}
