//! The Flux Kustomizations of a repository, and which folders are part of others.

use std::collections::{BTreeMap, BTreeSet};

use super::manifests::{self, mentions_kustomization};
use super::{Definition, SyncManifest, UnbuiltCluster, bootstrap, is_within};
use crate::kubernetes::object::Object;
use crate::render::kustomization::is_kustomization_file;
use crate::repository::location::Location;
use crate::repository::tree::{Tree, join, join_secure, parent_of};

pub(super) struct References {
    kustomizations: Vec<Kustomization>,
    /// Folders of `kustomization.yaml` files, each with a path that it includes.
    included: Vec<(String, String)>,
}

struct Kustomization {
    location: Location,
    object: Object,
    source: Option<Object>,
    /// The folder that it applies.
    path: Option<String>,
}

impl Kustomization {
    /// Whether this is the root of the cluster in a folder: it syncs the folder, and is in it or
    /// beside it.
    fn is_root_of(&self, folder: &str) -> bool {
        let file = &self.location.file;
        self.path.as_deref() == Some(folder)
            && !self.object.0["spec"]["kubeConfig"].is_object()
            && (is_within(file, folder) || parent_of(file) == parent_of(folder))
    }
}

impl References {
    pub(super) fn read(tree: &Tree) -> Self {
        let files = manifests::read(tree, |path, text| {
            is_kustomization_file(path) || mentions_kustomization(text)
        });
        let mut references = References {
            kustomizations: Vec::new(),
            included: Vec::new(),
        };
        for file in &files {
            let folder = parent_of(&file.path);
            for (node, object) in file.nodes.iter().zip(&file.objects) {
                if object.is_flux_kustomization() {
                    references.kustomizations.push(Kustomization {
                        location: Location {
                            file: file.path.clone(),
                            line: node.line,
                        },
                        object: object.clone(),
                        source: bootstrap::source_in(object, &file.objects),
                        path: object.0["spec"]["path"].as_str().map(join_secure),
                    });
                } else if is_kustomization_file(&file.path) {
                    let fields = ["resources", "components", "bases"]
                        .map(|field| object.0[field].as_array());
                    let paths = fields
                        .into_iter()
                        .flatten()
                        .flatten()
                        .filter_map(|path| join(folder, path.as_str()?));
                    references
                        .included
                        .extend(paths.map(|path| (folder.to_owned(), path)));
                }
            }
        }
        references
    }

    pub(super) fn has_kustomization_in(&self, folder: &str) -> bool {
        self.kustomizations
            .iter()
            .any(|one| is_within(&one.location.file, folder))
    }

    /// Whether files outside of a folder include it or a part of it. Then it belongs to other
    /// clusters.
    pub(super) fn is_part(&self, folder: &str) -> bool {
        let is_outside = |file: &str| !is_within(file, folder);
        let is_applied = |one: &Kustomization| {
            let is_below = one
                .path
                .as_ref()
                .is_some_and(|path| is_within(path, folder));
            is_below && is_outside(&one.location.file) && !one.is_root_of(folder)
        };
        self.included
            .iter()
            .any(|(from, path)| is_outside(from) && is_within(path, folder))
            || self.kustomizations.iter().any(is_applied)
    }

    /// Returns the cluster in a folder.
    pub(super) fn cluster_in(&self, tree: &Tree, folder: String) -> UnbuiltCluster {
        let assumed = UnbuiltCluster::assumed(tree, folder);
        let Some(defined) = self
            .kustomizations
            .iter()
            .find(|one| one.is_root_of(&assumed.folder))
        else {
            return self.with_root_source(tree, assumed);
        };
        let manifest = SyncManifest::Kustomization {
            kustomization: defined.object.clone(),
            source: defined.source.clone(),
        };
        UnbuiltCluster {
            location: defined.location.clone(),
            definition: Definition::Manifest(manifest),
            ..assumed
        }
    }

    /// Adapts a cluster without a sync to the source `flux-system` that its Kustomizations use. An
    /// OCI artifact or a bucket can contain any folder of the repository: it is taken to be the one
    /// in which most of their paths exist.
    fn with_root_source(&self, tree: &Tree, cluster: UnbuiltCluster) -> UnbuiltCluster {
        let is_inside = |one: &&Kustomization| is_within(&one.location.file, &cluster.folder);
        let has_own = self.has_kustomization_in(&cluster.folder);
        let paths_from = |kind: &str| -> Vec<&str> {
            let uses_root = |one: &&Kustomization| {
                let source = &one.object.0["spec"]["sourceRef"];
                source["kind"] == kind && source["name"] == bootstrap::FLUX_SYSTEM
            };
            let own = self
                .kustomizations
                .iter()
                .filter(|one| !has_own || is_inside(one));
            own.filter(uses_root)
                .filter_map(|one| one.path.as_deref())
                .filter(|path| !path.is_empty())
                .collect()
        };
        if !paths_from("GitRepository").is_empty() {
            return cluster;
        }
        let folders = std::iter::successors(Some(cluster.folder.as_str()), |folder| {
            (!folder.is_empty()).then(|| parent_of(folder))
        });
        let candidates = ["OCIRepository", "Bucket"]
            .into_iter()
            .flat_map(|kind| folders.clone().map(move |folder| (kind, folder)));
        let existing = |(kind, folder): &(&str, &str)| {
            paths_from(kind)
                .iter()
                .filter_map(|path| join(folder, path))
                .filter(|path| tree.has_folder(path))
                .count()
        };
        match candidates
            .filter(|candidate| existing(candidate) > 0)
            .max_by_key(existing)
        {
            Some((source_kind, folder)) => UnbuiltCluster {
                artifact_folder: folder.to_owned(),
                definition: Definition::Assumed { source_kind },
                ..cluster.clone()
            },
            None => cluster,
        }
    }

    /// Splits a folder into those of its clusters. Two folders that define the same Kustomization
    /// belong to different clusters.
    pub(super) fn split(&self, folder: &str) -> Vec<String> {
        let mut subfolders: BTreeMap<&str, BTreeSet<(&str, &str)>> = BTreeMap::new();
        for Kustomization {
            location, object, ..
        } in &self.kustomizations
        {
            let Some(rest) = location
                .file
                .strip_prefix(folder)
                .filter(|_| is_within(&location.file, folder))
            else {
                continue;
            };
            let rest = rest.trim_start_matches('/');
            let Some((name, _)) = rest.split_once('/') else {
                return vec![folder.to_owned()];
            };
            let end = location.file.len() - rest.len() + name.len();
            subfolders
                .entry(&location.file[..end])
                .or_default()
                .insert((object.namespace(), object.name()));
        }
        let mut seen = BTreeSet::new();
        let is_shared = subfolders.values().flatten().any(|name| !seen.insert(name));
        if is_shared {
            subfolders
                .keys()
                .flat_map(|folder| self.split(folder))
                .collect()
        } else {
            vec![folder.to_owned()]
        }
    }

    /// Returns the folders that define Kustomizations and are not part of others.
    pub(super) fn top_folders(&self) -> BTreeSet<String> {
        let mut top = BTreeSet::new();
        for kustomization in &self.kustomizations {
            let file = &kustomization.location.file;
            let mut pending = vec![(parent_of(file), file.as_str())];
            let mut seen = BTreeSet::new();
            while let Some((folder, path)) = pending.pop() {
                if !seen.insert(folder) {
                    continue;
                }
                let including = self.included.iter().filter(|(from, included)| {
                    from != folder && (included == path || included == folder)
                });
                let before = pending.len();
                pending.extend(including.map(|(from, _)| (from.as_str(), from.as_str())));
                if pending.len() == before {
                    top.insert(folder.to_owned());
                }
            }
        }
        let is_applied = |folder: &String| {
            let applies = |one: &Kustomization| {
                let path = one.path.as_ref().filter(|path| !path.is_empty());
                path.is_some_and(|path| is_within(folder, path))
                    && !is_within(&one.location.file, folder)
            };
            self.kustomizations.iter().any(applies)
        };
        top.retain(|folder| !is_applied(folder));
        top
    }
}
