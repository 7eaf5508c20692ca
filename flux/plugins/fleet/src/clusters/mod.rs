//! Finds the clusters of a repository, and what Flux syncs first in each.
//!
//! A cluster is where Flux is told to sync a folder: by a FluxInstance (`instance`), or by a
//! Kustomization such as the one of `flux bootstrap` (`bootstrap`). `sync` finds the folder. Other
//! clusters are recognized by their folders (`layout`).

mod bootstrap;
mod instance;
mod layout;
pub(crate) mod manifests;
mod names;
mod references;
mod sync;

use crate::error::Error;
use crate::kubernetes::object::Object;
use crate::repository::location::Location;
use crate::repository::tree::{Tree, is_within, join_secure};
pub(crate) use instance::FluxInstance;

/// A cluster, before it is built.
#[derive(Clone, Debug)]
pub struct UnbuiltCluster {
    /// Unique in the repository.
    pub name: String,
    /// The environment that its `cluster.yaml` names.
    environment: Option<String>,
    /// The cluster's folder. Usually the one that Flux syncs.
    pub folder: String,
    /// Where the sync is defined.
    pub location: Location,
    /// The folder of the repository that the synced artifact contains. Empty for the whole
    /// repository.
    pub(crate) artifact_folder: String,
    pub(crate) definition: Definition,
}

/// How the repository defines what Flux syncs to a cluster.
#[derive(Clone, Debug)]
pub(crate) enum Definition {
    Manifest(SyncManifest),
    /// No manifest syncs the folder yet. The cluster is built as if a source `flux-system` of this
    /// kind did.
    Assumed {
        source_kind: &'static str,
    },
    /// A manifest whose path does not exist, or is the folder of another cluster.
    WrongPath {
        path: String,
    },
}

/// A manifest that makes Flux sync a path of the repository.
#[derive(Clone, Debug)]
pub(crate) enum SyncManifest {
    /// Flux Operator creates the root Kustomization for a FluxInstance.
    Instance(FluxInstance),
    /// The root Kustomization, and its source if it is in the same file.
    Kustomization {
        kustomization: Object,
        source: Option<Object>,
    },
}

impl SyncManifest {
    /// Returns the synced path, as it is written.
    fn path(&self) -> &str {
        match self {
            SyncManifest::Instance(instance) => instance.path(),
            SyncManifest::Kustomization { kustomization, .. } => {
                kustomization.0["spec"]["path"].as_str().unwrap_or_default()
            }
        }
    }

    fn source_kind(&self) -> &str {
        match self {
            SyncManifest::Instance(instance) => instance.source_kind(),
            SyncManifest::Kustomization { kustomization, .. } => {
                kustomization.0["spec"]["sourceRef"]["kind"]
                    .as_str()
                    .unwrap_or("GitRepository")
            }
        }
    }
}

impl UnbuiltCluster {
    /// Returns a cluster that nothing syncs yet.
    fn assumed(tree: &Tree, folder: String) -> Self {
        let own = if folder.is_empty() {
            "kustomization.yaml".to_owned()
        } else {
            format!("{folder}/kustomization.yaml")
        };
        let file = if tree.has_file(&own) {
            own
        } else {
            tree.files_below(&folder)
                .first()
                .map_or("", |first| *first)
                .to_owned()
        };
        UnbuiltCluster {
            name: String::new(),
            environment: None,
            folder,
            location: Location { file, line: 1 },
            artifact_folder: String::new(),
            definition: Definition::Assumed {
                source_kind: "GitRepository",
            },
        }
    }

    /// Returns the error if the cluster syncs a wrong path.
    pub(crate) fn error(&self) -> Option<Error> {
        let Definition::WrongPath { path: synced } = &self.definition else {
            return None;
        };
        let Location { file: path, line } = self.location.clone();
        let synced = synced.clone();
        let folder = self.folder.clone();
        Some(if join_secure(&synced) == folder {
            Error::NoSyncedFolder { path, line, synced }
        } else if let Some(root) = folder.strip_suffix(&format!("/{}", join_secure(&synced))) {
            Error::OtherRoot {
                path,
                line,
                synced,
                root: root.to_owned(),
            }
        } else {
            Error::OtherFolder {
                path,
                line,
                synced,
                folder,
            }
        })
    }

    /// Returns the Kustomization that Flux applies first, and its source if it is known. Patches of
    /// a FluxInstance are missing.
    pub(crate) fn sync_objects(&self) -> (Object, Option<Object>) {
        match &self.definition {
            Definition::Manifest(SyncManifest::Instance(instance)) => {
                let (source, kustomization) = instance.sync_objects();
                (kustomization, Some(source))
            }
            Definition::Manifest(SyncManifest::Kustomization {
                kustomization,
                source,
            }) => (kustomization.clone(), source.clone()),
            Definition::Assumed { source_kind } => {
                let path = self
                    .folder
                    .strip_prefix(&self.artifact_folder)
                    .unwrap_or(&self.folder);
                (
                    bootstrap::kustomization(path.trim_start_matches('/'), source_kind),
                    None,
                )
            }
            Definition::WrongPath { .. } => (
                bootstrap::kustomization(&self.folder, "GitRepository"),
                None,
            ),
        }
    }

    /// Whether an argument selects this cluster: by its name, its environment, its folder, or a
    /// folder that contains it.
    pub(crate) fn is_selected_by(&self, selector: &str) -> bool {
        selector.trim_end_matches('/') == self.name
            || self.environment.as_deref() == Some(selector)
            || is_within(&self.folder, &join_secure(selector))
    }
}

/// Finds the clusters of a repository, or those in the `chosen` folders. A chosen folder can also
/// be that of one cluster.
pub fn find(tree: &Tree, chosen: &[String]) -> Vec<UnbuiltCluster> {
    let mut clusters = sync::find(tree);
    let mut recognized = layout::find(tree, &clusters);
    // Beside clusters that Flux syncs, a folder that `.sourceignore` hides from Flux is an example.
    if !clusters.is_empty()
        && !recognized.is_empty()
        && let Ok(artifact) = tree.artifact(None)
    {
        recognized.retain(|cluster| !artifact.ignores(&cluster.folder));
    }
    clusters.extend(recognized);
    if !chosen.is_empty() {
        let chosen: Vec<String> = chosen.iter().map(|folder| join_secure(folder)).collect();
        let others: Vec<UnbuiltCluster> = chosen
            .iter()
            .flat_map(|folder| layout::find_in(tree, folder, &clusters))
            .collect();
        clusters.retain(|cluster| {
            chosen
                .iter()
                .any(|folder| is_within(&cluster.folder, folder))
        });
        clusters.extend(others);
    }
    clusters.sort_by(|one, other| one.folder.split('/').cmp(other.folder.split('/')));
    clusters.dedup_by(|one, other| one.folder == other.folder);
    names::assign(&mut clusters);
    for cluster in &mut clusters {
        let file = tree.text(&format!("{}/cluster.yaml", cluster.folder));
        let values = file
            .ok()
            .and_then(|text| inferadb_go_compat::yaml::parse_one(&text).ok());
        cluster.environment =
            values.and_then(|values| Some(values.to_json()["environment"].as_str()?.to_owned()));
    }
    clusters
}

/// Describes why there are no clusters, and what to do.
pub(crate) fn none_found(tree: &Tree, chosen: &[String]) -> Error {
    if let Some(folder) = chosen
        .iter()
        .find(|folder| !tree.has_folder(&join_secure(folder)))
    {
        return Error::Usage(format!(
            "no clusters found: folder `{folder}` does not exist in the repository. Correct \
             `--clusters`."
        ));
    }
    if !chosen.is_empty() {
        return Error::Usage(format!(
            "no clusters found: `{}` contains no manifests. Correct `--clusters`.",
            chosen.join("`, `")
        ));
    }
    let folders = layout::hints(tree);
    let advice = "Set `--clusters` to a cluster's folder, or to the parent folder of all clusters.";
    Error::Usage(if folders.is_empty() {
        format!(
            "no clusters found: the repository contains no FluxInstance and no Flux \
             Kustomization. {advice}"
        )
    } else {
        format!(
            "no clusters found: the repository has no FluxInstance with `spec.sync` and no root \
             Kustomization from `flux bootstrap`. Flux Kustomizations are in `{}`. {advice}",
            folders.join("`, `")
        )
    })
}

/// Whether one of two folders contains the other.
fn overlaps(one: &str, other: &str) -> bool {
    is_within(one, other) || is_within(other, one)
}
