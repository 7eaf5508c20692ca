//! Builds clusters: all objects that Flux would apply to them.
//!
//! A build starts at the root Kustomization of each cluster. Further Kustomizations are found in
//! what others render, so a parent can patch its children, substitute variables in them, or
//! generate them. `cluster_build` contains the algorithm.

mod cluster_build;
pub(crate) mod flux_version;
mod guesses;
mod own_config;
mod part;
mod pending_render;
mod post_build;
mod settled_root;

use std::collections::{BTreeMap, BTreeSet};
use std::mem::ManuallyDrop;
use std::path::Path;

use inferadb_terminal::progress::Progress;
use serde_json::Value;

use crate::clusters::UnbuiltCluster;
use crate::error::{Error, Result};
use crate::kubernetes::object::{FLUX_OPERATOR_GROUP, FLUX_SOURCE_GROUP, Object, ObjectId};
use crate::kubernetes::scopes::{Scope, Scopes};
use crate::render::kustomization::Renderer;
use crate::render::sources::{Artifacts, SourceOverrides, Sources, source_name};
use crate::render::variables::{ConfigStore, ExternalValues};
use crate::repository::location::Location;
use crate::repository::settings_file::FluxVersions;
use crate::repository::tree::Tree;
use crate::runtime::parallel::{parallel_map, parallel_map_waiting};
use cluster_build::ClusterBuild;
use flux_version::FluxVersion;
use guesses::Guesser;
pub(crate) use post_build::{is_decryption_disabled, is_substitution_disabled};

/// What clusters are built from.
pub(crate) struct Input<'i> {
    /// The files of the repository.
    pub(crate) tree: &'i Tree,
    pub(crate) external: &'i ExternalValues,
    pub(crate) source_overrides: &'i SourceOverrides,
    pub(crate) renderer: &'i Renderer,
    /// The checkout, for its remotes.
    pub(crate) repository: &'i Path,
    pub(crate) flux_versions: &'i FluxVersions,
}

/// A built cluster.
pub struct Cluster {
    /// Unique in the repository.
    pub name: String,
    /// The cluster's folder. Usually the one that Flux syncs.
    pub(crate) folder: String,
    /// Where the sync is defined.
    pub(crate) location: Location,
    /// Includes ResourceSets. Parents come before their children, and dependencies before what
    /// depends on them.
    pub(crate) kustomizations: Vec<Applier>,
    /// Helm releases, if they are rendered.
    pub(crate) releases: Vec<Applier>,
    pub(crate) config: ConfigStore,
    pub(crate) sources: Sources,
    pub(crate) flux: FluxVersion,
    /// What the build has assumed, each in whole sentences.
    pub(crate) guesses: Vec<String>,
    /// The objects that it has assumed to exist.
    pub(crate) guessed_objects: Vec<Object>,
}

impl Cluster {
    /// Returns everything that applies objects, the root first.
    pub fn appliers(&self) -> impl Iterator<Item = &Applier> {
        self.kustomizations.iter().chain(&self.releases)
    }

    /// Whether an object is a Kustomization or a release whose own objects are unknown.
    pub fn fails_to_build(&self, object: &Object) -> bool {
        let mut failed = self.appliers().filter(|it| it.outcome.is_err());
        failed.any(|it| it.object.id() == object.id())
    }

    /// Whether the cluster applies an object, and the repository has all that builds need of it.
    /// Secrets may be encrypted, and most providers fetch their inputs.
    fn defines(&self, object: &Object) -> bool {
        let is_partial = |other: &Object| {
            other.is("", "Secret")
                || (other.is(FLUX_OPERATOR_GROUP, "ResourceSetInputProvider")
                    && other.0["spec"]["type"] != "Static")
        };
        let is_same = |other: &Object| {
            other.name() == object.name() && other.id() == object.id() && !is_partial(other)
        };
        let mut local = self
            .kustomizations
            .iter()
            .filter(|kustomization| !kustomization.spec()["kubeConfig"].is_object());
        local.any(|kustomization| kustomization.objects().iter().any(is_same))
    }

    /// Returns objects that several Kustomizations apply. Even with `ssa: Merge` they overwrite
    /// each other, as all Kustomizations use the same field manager.
    pub(crate) fn conflicting_objects(&self) -> BTreeMap<ObjectId, Vec<&Applier>> {
        let mut appliers: BTreeMap<ObjectId, Vec<&Applier>> = BTreeMap::new();
        // A Kustomization with two parents is already reported as a build error.
        let is_rejected =
            |applier: &&Applier| matches!(applier.outcome, Err(Error::TwoParents { .. }));
        let rejected: BTreeSet<ObjectId> = self
            .kustomizations
            .iter()
            .filter(is_rejected)
            .map(|applier| applier.object.id())
            .collect();
        let local = self
            .kustomizations
            .iter()
            .filter(|kustomization| !kustomization.spec()["kubeConfig"].is_object());
        for kustomization in local {
            for object in kustomization
                .objects()
                .iter()
                .filter(|object| is_reconciled(object) && !rejected.contains(&object.id()))
            {
                appliers.entry(object.id()).or_default().push(kustomization);
            }
        }
        appliers.retain(|_, appliers| appliers.len() > 1);
        appliers
    }

    /// Removes the namespaces of cluster-scoped objects, which kustomize adds to custom kinds and
    /// the API server ignores.
    pub(crate) fn remove_meaningless_namespaces(&mut self) {
        let scopes = Scopes::from_definitions(self.appliers().flat_map(Applier::objects));
        let built = self
            .kustomizations
            .iter_mut()
            .chain(&mut self.releases)
            .filter_map(|applier| applier.outcome.as_mut().ok());
        for Built {
            objects, decoys, ..
        } in built
        {
            for (object, decoy) in objects.iter_mut().zip(decoys) {
                if !object.namespace().is_empty() && scopes.of(object) == Scope::Cluster {
                    for value in [Some(&mut object.0), decoy.as_mut()].into_iter().flatten() {
                        value
                            .get_mut("metadata")
                            .and_then(Value::as_object_mut)
                            .map(|metadata| metadata.remove("namespace"));
                    }
                }
            }
        }
    }

    /// Whether everything was built, and Flux would apply nothing.
    pub(crate) fn is_empty(&self) -> bool {
        self.is_complete() && self.appliers().all(|applier| applier.objects().is_empty())
    }

    /// Whether everything was built, except for Helm releases that are skipped. If not, objects may
    /// be missing.
    pub(crate) fn is_complete(&self) -> bool {
        self.incomplete_appliers().next().is_none() && !self.has_other_roots()
    }

    /// Returns the appliers whose objects are not all known, except for Helm releases that are
    /// skipped.
    pub(crate) fn incomplete_appliers(&self) -> impl Iterator<Item = &Applier> {
        self.appliers().filter(|applier| {
            !(applier.is_complete() || (applier.is_release() && applier.is_skipped()))
        })
    }

    /// Whether the root depends on Kustomizations that it does not create, so they were applied by
    /// hand.
    pub(crate) fn has_other_roots(&self) -> bool {
        let roots = self
            .kustomizations
            .iter()
            .filter(|applier| applier.parent.is_none());
        let mut dependencies = roots.flat_map(Applier::depends_on);
        dependencies.any(|id| !self.kustomizations.iter().any(|applier| applier.id() == id))
    }
}

/// A Kustomization, ResourceSet or Helm release, with the objects that it applies.
pub struct Applier {
    pub(crate) object: Object,
    /// The ID of the Kustomization or ResourceSet that creates it. The root has none.
    pub(crate) parent: Option<String>,
    pub(crate) outcome: Result<Built>,
    /// The files of the repository that it was rendered from.
    pub(crate) files: Vec<String>,
    /// The location of the error, if the build failed.
    pub(crate) location: Option<Location>,
}

pub(crate) struct Built {
    pub(crate) objects: Vec<Object>,
    /// For objects with variables from Secrets: the object with other values for these.
    pub(crate) decoys: Vec<Option<Value>>,
    /// The names of the variables that the objects use.
    pub(crate) used_variables: BTreeSet<String>,
    /// Objects that Helm creates but never deletes.
    pub(crate) kept: BTreeSet<ObjectId>,
    /// Why the objects are incomplete, or differ from those in the cluster.
    pub(crate) gaps: Vec<Error>,
    /// Whether its chart calls `lookup`, which finds nothing without a cluster.
    pub(crate) uses_lookup: bool,
}

impl Applier {
    pub(crate) fn id(&self) -> String {
        applier_id(&self.object)
    }

    pub(crate) fn is_release(&self) -> bool {
        self.object.kind() == "HelmRelease"
    }

    /// Returns `KIND NAMESPACE/NAME`.
    pub(crate) fn title(&self) -> String {
        format!("{} {}", self.object.kind(), namespaced_name(&self.object))
    }

    pub(crate) fn is_resource_set(&self) -> bool {
        self.object.kind() == "ResourceSet"
    }

    /// Whether it cannot be rendered on this machine, which does not count as a failure. The root
    /// is never skipped, because the cluster would look empty without it.
    pub(crate) fn is_skipped(&self) -> bool {
        self.parent.is_some() && self.outcome.as_ref().is_err_and(Error::needs_network)
    }

    /// Why its objects are incomplete, or differ from those in the cluster.
    pub(crate) fn gaps(&self) -> &[Error] {
        self.outcome
            .as_ref()
            .map_or(&[], |built| built.gaps.as_slice())
    }

    /// Returns the remote files that it was built without.
    pub(crate) fn remote_files(&self) -> BTreeSet<&str> {
        let remote_files = self.gaps().iter().filter_map(|gap| match gap {
            Error::Remote { reference, .. }
            | Error::Included {
                source_name: reference,
                ..
            } => Some(reference.as_str()),
            _ => None,
        });
        remote_files.collect()
    }

    /// Whether all of its objects are known.
    pub(crate) fn is_complete(&self) -> bool {
        self.outcome.is_ok() && self.remote_files().is_empty()
    }

    pub(crate) fn spec(&self) -> &Value {
        &self.object.0["spec"]
    }

    /// Describes why the build failed, with the location.
    pub(crate) fn failure(&self) -> Option<String> {
        let error = self.outcome.as_ref().err()?;
        let location = self
            .location
            .as_ref()
            .filter(|_| error.location().is_none());
        let location =
            location.map_or_default(|location| format!(" ({}:{})", location.file, location.line));
        Some(format!("{}{location}: {error}", self.title()))
    }

    pub(crate) fn is_suspended(&self) -> bool {
        let reconcile = self
            .object
            .annotation("fluxcd.controlplane.io/reconcile")
            .filter(|_| self.is_resource_set());
        self.spec()["suspend"] == true
            || reconcile.is_some_and(|value| value.eq_ignore_ascii_case("disabled"))
    }

    /// Returns the objects that it applies.
    pub fn objects(&self) -> &[Object] {
        self.outcome
            .as_ref()
            .map_or(&[], |built| built.objects.as_slice())
    }

    /// Returns the ID of each dependency. ResourceSets can also depend on objects that are not
    /// appliers, which are left out.
    pub(crate) fn depends_on(&self) -> Vec<String> {
        let dependencies = self.spec()["dependsOn"].as_array().into_iter().flatten();
        dependencies
            .filter_map(|dependency| {
                let namespace = dependency["namespace"]
                    .as_str()
                    .unwrap_or(self.object.namespace());
                let name = format!(
                    "{namespace}/{}",
                    dependency["name"].as_str().unwrap_or_default()
                );
                match dependency["kind"]
                    .as_str()
                    .filter(|_| self.is_resource_set())
                    .unwrap_or(self.object.kind())
                {
                    "Kustomization" => Some(name),
                    kind @ ("ResourceSet" | "HelmRelease") => Some(format!("{kind} {name}")),
                    _ => None,
                }
            })
            .collect()
    }
}

/// Whether Flux keeps an object up to date, which labels and annotations can disable.
pub(crate) fn is_reconciled(object: &Object) -> bool {
    !object.is_ignored_by_flux() && !object.has_flux_setting("ssa", "ifnotpresent")
}

/// Returns `NAMESPACE/NAME` for a Kustomization, and `KIND NAMESPACE/NAME` for others.
pub(crate) fn applier_id(object: &Object) -> String {
    let name = namespaced_name(object);
    if object.is_flux_kustomization() {
        name
    } else {
        format!("{} {name}", object.kind())
    }
}

/// Returns `KIND NAMESPACE/NAME` of an applier with this ID.
pub(crate) fn title_of(id: &str) -> String {
    if id.contains(' ') {
        id.to_owned()
    } else {
        format!("Kustomization {id}")
    }
}

/// Returns `NAMESPACE/NAME`.
pub(crate) fn namespaced_name(object: &Object) -> String {
    format!("{}/{}", object.namespace(), object.name())
}

/// Returns the source of a Kustomization.
pub(crate) fn source_id(kustomization: &Object) -> ObjectId {
    let reference = &kustomization.0["spec"]["sourceRef"];
    let text = |key: &str| reference[key].as_str().map(str::to_owned);
    ObjectId {
        group: FLUX_SOURCE_GROUP.to_owned(),
        kind: text("kind").unwrap_or_default(),
        namespace: text("namespace").unwrap_or_else(|| kustomization.namespace().to_owned()),
        name: text("name").unwrap_or_default(),
    }
}

/// Returns `KIND/NAMESPACE/NAME` of the source of a Kustomization.
pub(crate) fn source_of(kustomization: &Object) -> String {
    source_name(
        &kustomization.0["spec"]["sourceRef"],
        kustomization.namespace(),
    )
}

/// Builds clusters in parallel, and calls `process` with each as soon as it is built.
pub(crate) fn build<R: Send>(
    clusters: &[UnbuiltCluster],
    input: &Input<'_>,
    process: impl Fn(&Cluster) -> R + Sync,
) -> Vec<(Cluster, R)> {
    // Not dropped: freeing it takes time, and it is used until the process ends.
    let artifacts = ManuallyDrop::new(Artifacts::default());
    let progress = Progress::new("Kustomizations");
    let builds = parallel_map(clusters, |cluster| {
        ClusterBuild::start(cluster, FluxVersion::default(), input, &artifacts)
    });
    // Starts with clusters that wait for kustomize, as that takes the longest.
    let mut builds: Vec<(usize, ClusterBuild)> = builds.into_iter().enumerate().collect();
    builds.sort_by_key(|(_, build)| !build.needs_kustomize());
    let guesser = Guesser::new(input);
    let mut built = parallel_map_waiting(builds, 4, |(index, mut build)| {
        build.run(input, &artifacts, &progress);
        let mut cluster = build.into_cluster();
        let rebuild = |external: &ExternalValues, flux: FluxVersion| {
            let input = Input { external, ..*input };
            let mut build = ClusterBuild::start(&clusters[index], flux, &input, &artifacts);
            build.run(&input, &artifacts, &progress);
            build.into_cluster()
        };
        let external = input
            .external
            .without_defined(|object| cluster.defines(object));
        if let Some(external) = &external {
            cluster = rebuild(external, FluxVersion::default());
        }
        let cluster = guesser.complete(
            cluster,
            external.as_ref().unwrap_or(input.external),
            rebuild,
        );
        let result = input.renderer.run_on_free_core(|| process(&cluster));
        (index, cluster, result)
    });
    built.sort_by_key(|(index, ..)| *index);
    built
        .into_iter()
        .map(|(_, cluster, result)| (cluster, result))
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn kustomizations_and_releases_depend_on_their_own_kind() {
        for (kind, id) in [
            ("Kustomization", "team/db"),
            ("HelmRelease", "HelmRelease team/db"),
        ] {
            let object = Object(
                json!({"kind": kind, "metadata": {"namespace": "team"}, "spec": {"dependsOn": [{"name": "db"}]}}),
            );
            let outcome = Err(Error::NotRendered(String::new()));
            let applier = Applier {
                object,
                parent: None,
                outcome,
                files: Vec::new(),
                location: None,
            };
            assert_eq!(applier.depends_on(), [id]);
        }
    }
}
