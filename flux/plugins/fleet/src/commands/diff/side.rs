//! A cluster before or after the change.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value;

use crate::builder::{Applier, Cluster, source_of};
use crate::clusters::FluxInstance;
use crate::helm::{ChartOrigin, chart_origin};
use crate::kubernetes::object::{Object, ObjectId};
use crate::render::sources::{Artifact, Artifacts, SourceFolder, SourceOverrides};
use crate::repository::tree::Tree;

/// The repository before or after the change.
pub(super) struct Revision {
    pub(super) tree: Tree,
    pub(super) clusters: Vec<Cluster>,
    /// The sources that are folders of this revision.
    folders: SourceOverrides,
    /// The sources that are folders elsewhere, and so the same in both revisions.
    outside: SourceOverrides,
    artifacts: Artifacts,
}

impl Revision {
    pub(super) fn new(tree: Tree, clusters: Vec<Cluster>, overrides: SourceOverrides) -> Self {
        let (folders, outside) = overrides
            .into_iter()
            .partition(|(_, one)| matches!(one.folder, SourceFolder::Repository(_)));
        Revision {
            tree,
            clusters,
            folders,
            outside,
            artifacts: Artifacts::default(),
        }
    }

    /// Returns the artifact of a source, as this revision selects it. A folder outside of the
    /// repository has none.
    pub(super) fn artifact(&self, cluster: &Cluster, source: &str) -> Option<Arc<Artifact>> {
        if self.outside.contains_key(source) {
            return None;
        }
        cluster
            .sources
            .artifact(source, &self.tree, &self.folders, &self.artifacts)
            .ok()
    }

    /// Whether the files of a source can only change together with this revision.
    pub(super) fn determines(&self, cluster: &Cluster, source: &str) -> bool {
        self.artifact(cluster, source).is_some()
            && (self.folders.contains_key(source)
                || !cluster.sources.may_follow_this_repository(source))
    }

    /// Returns the files that patterns exclude from the artifact of any source.
    pub(super) fn ignored_files(&self) -> BTreeSet<String> {
        let mut files = BTreeSet::new();
        for cluster in &self.clusters {
            let objects = cluster.appliers().flat_map(Applier::objects);
            let charts = objects
                .filter(|object| object.is_helm_release())
                .filter_map(|release| match chart_origin(cluster, release)? {
                    ChartOrigin::Path { source, .. } => Some(source),
                    ChartOrigin::Repository(_) => None,
                });
            let kustomizations = cluster
                .kustomizations
                .iter()
                .filter(|one| !one.is_resource_set());
            let sources: BTreeSet<String> = kustomizations
                .map(|one| source_of(&one.object))
                .chain(charts)
                .collect();
            for artifact in sources
                .iter()
                .filter_map(|source| self.artifact(cluster, source))
            {
                files.extend(artifact.ignored_below("").into_iter().map(|(_, file)| file));
            }
        }
        files
    }

    pub(super) fn copied_files(&self, cluster: &Cluster, source: &str) -> Vec<String> {
        cluster
            .sources
            .copied_files(source, &self.tree, &self.folders, &self.artifacts)
    }
}

/// Identifies an object among all that a cluster applies, to itself or to other clusters.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    /// The `kubeConfig` of another cluster.
    pub(super) target: Option<String>,
    pub(super) id: ObjectId,
}

pub(super) struct Side<'c> {
    pub(super) revision: &'c Revision,
    pub(super) cluster: Option<&'c Cluster>,
    pub(super) objects: BTreeMap<Key, AppliedObject<'c>>,
    /// Further versions of `objects`, which other appliers contain.
    pub(super) duplicates: Vec<(Key, AppliedObject<'c>)>,
    /// By ID.
    pub(super) appliers: BTreeMap<String, &'c Applier>,
    /// Objects that more than one Kustomization applies.
    pub(super) conflicts: BTreeMap<ObjectId, Vec<&'c Applier>>,
}

#[derive(Clone, Copy)]
pub(super) struct AppliedObject<'c> {
    pub(super) object: &'c Object,
    /// The object with other values for secrets.
    pub(super) decoy: Option<&'c Value>,
    pub(super) applier: &'c Applier,
}

impl<'c> Side<'c> {
    pub(super) fn new(revision: &'c Revision, cluster: Option<&'c Cluster>) -> Self {
        let appliers = || cluster.into_iter().flat_map(Cluster::appliers);
        let mut side = Side {
            revision,
            cluster,
            objects: BTreeMap::new(),
            duplicates: Vec::new(),
            appliers: appliers().map(|applier| (applier.id(), applier)).collect(),
            conflicts: cluster.map_or_default(Cluster::conflicting_objects),
        };
        for applier in appliers() {
            let Ok(built) = &applier.outcome else {
                continue;
            };
            let target = side.target(applier);
            for (object, decoy) in built.objects.iter().zip(&built.decoys) {
                let key = Key {
                    target: target.clone(),
                    id: object.id(),
                };
                let replaced = side.objects.insert(
                    key.clone(),
                    AppliedObject {
                        object,
                        decoy: decoy.as_ref(),
                        applier,
                    },
                );
                side.duplicates
                    .extend(replaced.map(|replaced| (key, replaced)));
            }
        }
        for applier in appliers().filter(|applier| applier.parent.is_none()) {
            let root = AppliedObject {
                object: &applier.object,
                decoy: None,
                applier,
            };
            side.objects.entry(side.key_of(applier)).or_insert(root);
        }
        side
    }

    /// Removes the root from the objects if it applied itself `before` and no longer does, so that
    /// it prunes itself. Flux Operator protects a root that it takes over.
    pub(super) fn remove_pruned_root(&mut self, before: &Side<'_>) {
        if self
            .objects
            .values()
            .any(|applied| FluxInstance::installed_by(applied.object).is_some())
        {
            return;
        }
        let is_applied =
            |one: &AppliedObject<'_>| !std::ptr::eq(one.object, &raw const one.applier.object);
        self.objects.retain(|key, new| {
            is_applied(new)
                || new.applier.outcome.is_err()
                || !before.objects.get(key).is_some_and(is_applied)
        });
    }

    pub(super) fn parent(&self, applier: &Applier) -> Option<&'c Applier> {
        self.appliers.get(applier.parent.as_ref()?).copied()
    }

    /// Identifies the other cluster that an applier applies its objects to.
    pub(super) fn target(&self, applier: &Applier) -> Option<String> {
        let own = Some(&applier.spec()["kubeConfig"]).filter(|config| config.is_object());
        let own = own.map(|config| format!("{} {config}", applier.object.namespace()));
        own.or_else(|| self.target(self.parent(applier).filter(|_| applier.is_release())?))
    }

    /// Returns the key of the applier itself.
    pub(super) fn key_of(&self, applier: &Applier) -> Key {
        Key {
            target: self.parent(applier).and_then(|parent| self.target(parent)),
            id: applier.object.id(),
        }
    }

    /// Whether an object is a Kustomization whose objects are all known.
    pub(super) fn knows_objects_of(&self, key: &Key) -> bool {
        let mut appliers = self.appliers.values();
        key.id.kind == "Kustomization"
            && appliers.any(|applier| applier.is_complete() && self.key_of(applier) == *key)
    }

    /// Returns the version of an object that an applier contains.
    pub(super) fn version_of(&self, key: &Key, applier: &str) -> Option<AppliedObject<'c>> {
        let duplicates = self
            .duplicates
            .iter()
            .filter(|(other, _)| other == key)
            .map(|(_, applied)| applied);
        self.objects
            .get(key)
            .into_iter()
            .chain(duplicates)
            .find(|applied| applied.applier.id() == applier)
            .copied()
    }

    /// Returns the PersistentVolume that a claim names, or that names the claim.
    pub(super) fn volume_of(&self, claim: &Object) -> Option<&'c Object> {
        self.of_kind("", "PersistentVolume").find(|volume| {
            let reference = &volume.0["spec"]["claimRef"];
            claim.0["spec"]["volumeName"] == volume.name()
                || (reference["name"] == claim.name()
                    && reference["namespace"] == claim.namespace())
        })
    }

    /// Returns the StorageClass that a claim names, or the default one if it names none.
    pub(super) fn class_of(&self, claim: &Object) -> Option<&'c Object> {
        const IS_DEFAULT: &str = "storageclass.kubernetes.io/is-default-class";
        let mut classes = self.of_kind("storage.k8s.io", "StorageClass");
        classes.find(|class| match claim.0["spec"]["storageClassName"].as_str() {
            Some(name) => class.name() == name,
            None => class.annotation(IS_DEFAULT) == Some("true"),
        })
    }

    fn of_kind(&self, group: &str, kind: &str) -> impl Iterator<Item = &'c Object> {
        let objects = self.objects.values().map(|applied| applied.object);
        objects.filter(move |object| object.is(group, kind))
    }

    /// Returns the IDs of all whose objects are not known: they failed, were skipped, or lack
    /// remote files that the other side does not.
    pub(super) fn failed_appliers(&self, other: &Side<'_>) -> BTreeSet<&str> {
        let lacks_more = |id: &str, applier: &Applier| {
            let lacks_too = other
                .appliers
                .get(id)
                .map_or_default(|other| other.remote_files());
            !applier.remote_files().is_subset(&lacks_too)
        };
        let failed = self
            .appliers
            .iter()
            .filter(|(id, applier)| applier.outcome.is_err() || lacks_more(id, applier));
        failed.map(|(id, _)| id.as_str()).collect()
    }

    /// Whether Flux applies nothing, as the applier or the Kustomization of a release is suspended.
    pub(super) fn is_suspended(&self, applier: &Applier) -> bool {
        applier.is_suspended()
            || (applier.is_release() && self.parent(applier).is_some_and(Applier::is_suspended))
    }

    /// Returns the first of `ids` among an applier and its ancestors.
    pub(super) fn find_in_ancestors<'i>(
        &self,
        applier: &Applier,
        ids: &BTreeSet<&'i str>,
    ) -> Option<&'i str> {
        let mut id = applier.id();
        // Ends even if Kustomizations create each other.
        for _ in 0..=self.appliers.len() + 1 {
            if let Some(ancestor) = ids.get(id.as_str()) {
                return Some(ancestor);
            }
            id = self.appliers.get(&id)?.parent.clone()?;
        }
        None
    }
}
