//! Builds one cluster. Kustomizations are rendered in rounds: each round renders all whose source
//! is known, substitutes their variables, and finds new Kustomizations and ResourceSets among their
//! objects.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inferadb_terminal::progress::Progress;
use serde_json::Value;

use super::part::{Part, Stage, WaitsFor};
use super::pending_render::PendingRender;
use super::settled_root::SettledRoot;
use super::{Applier, Built, Cluster, Input, applier_id, namespaced_name, own_config, source_of};
use crate::builder::flux_version::FluxVersion;
use crate::builder::post_build;
use crate::clusters::UnbuiltCluster;
use crate::error::{Error, Result};
use crate::kubernetes::object::{FLUX_OPERATOR_GROUP, FLUX_SOURCE_GROUP, Object};
use crate::render::kustomization::{PreparedBuild, RemoteReference};
use crate::render::resource_set::{
    self, MissingProviders, Providers, copy_source, missing_providers,
};
use crate::render::sources::{Artifacts, Sources};
use crate::render::variables::{self, ConfigStore, ExternalValues, MissingReferences};
use crate::runtime::parallel::{parallel_map_short, parallel_map_waiting};
use crate::secrets::placeholder::PLACEHOLDER;

pub(super) struct ClusterBuild {
    cluster: UnbuiltCluster,
    flux: FluxVersion,
    /// The Flux version, including what the Kustomizations rendered so far say about it.
    installed: FluxVersion,
    parts: Vec<Part>,
    /// What the next round renders, by index in `parts`.
    pending: Vec<(usize, Result<PendingRender>)>,
    config: ConfigStore,
    providers: Providers,
    sources: Sources,
    /// Sources that are missing because their Kustomization fails, each with the Kustomization's
    /// name.
    failed_sources: BTreeMap<String, String>,
}

impl ClusterBuild {
    /// Finds the root Kustomization and prepares it for rendering. `installed` adds to what the
    /// root says about Flux.
    pub(super) fn start(
        cluster: &UnbuiltCluster,
        installed: FluxVersion,
        input: &Input<'_>,
        artifacts: &Artifacts,
    ) -> Self {
        let (settled, stage) = match SettledRoot::find(cluster, input, artifacts) {
            Ok(settled) => (settled, Stage::New),
            // An error in one cluster does not stop the others.
            Err(error) => (SettledRoot::initial(cluster), Stage::Done(Err(error))),
        };
        let SettledRoot {
            kustomization: object,
            source,
            config: own_config,
            flux,
        } = settled;
        let flux = flux.or(installed);
        let mut build = ClusterBuild {
            cluster: cluster.clone(),
            flux,
            installed: flux,
            sources: Sources::new(
                source_of(&object),
                cluster.artifact_folder.clone(),
                input.renderer.downloads.clone(),
            )
            .with_own(input.external.own_sources.clone()),
            parts: vec![Part {
                object,
                decoy: None,
                parent: None,
                stage,
                files: Vec::new(),
                gaps: Vec::new(),
            }],
            pending: Vec::new(),
            config: ConfigStore::default(),
            providers: Providers::new(),
            failed_sources: BTreeMap::new(),
        };
        if let Some(source) = &source {
            build.sources.add(source);
        }
        for object in &input.external.objects {
            build.add_definition(object, None);
        }
        for (object, decoy) in &own_config {
            build.add_definition(object, decoy.as_ref());
        }
        build.prepare_round(input, artifacts);
        build
    }

    /// Whether the next round must run kustomize.
    pub(super) fn needs_kustomize(&self) -> bool {
        self.pending
            .iter()
            .any(|(_, render)| render.as_ref().is_ok_and(PendingRender::needs_kustomize))
    }

    /// Runs rounds until there are no new Kustomizations.
    pub(super) fn run(&mut self, input: &Input<'_>, artifacts: &Artifacts, progress: &Progress) {
        while !self.pending.is_empty() {
            let mut pending = std::mem::take(&mut self.pending);
            for (index, render) in &mut pending {
                self.parts[*index].gaps = render
                    .as_mut()
                    .map_or_default(|render| std::mem::take(&mut render.gaps));
            }
            progress.add_total(pending.len());
            let render = |(index, pending): (usize, Result<PendingRender>)| {
                let rendered = pending.and_then(|pending| pending.finish(input.renderer));
                progress.increment();
                (index, rendered)
            };
            // Cached results need no threads.
            let needs_kustomize = |(_, pending): &(usize, Result<PendingRender>)| {
                pending.as_ref().is_ok_and(PendingRender::needs_kustomize)
            };
            let (waiting, cached): (Vec<_>, Vec<_>) =
                pending.into_iter().partition(needs_kustomize);
            let rendered = parallel_map_waiting(waiting, 1, render)
                .into_iter()
                .chain(cached.into_iter().map(render));
            for (index, rendered) in rendered {
                if let Ok(rendered) = &rendered
                    && !self.installed.is_known()
                    && !self.parts[index].object.0["spec"]["kubeConfig"].is_object()
                {
                    self.installed = self
                        .installed
                        .or(FluxVersion::of_documents(&rendered.documents));
                }
                self.parts[index].stage = Stage::Rendered(rendered);
            }
            if !self.installed.behaves_like(self.flux) {
                // Earlier rounds assumed another Flux version, so start again. Their results are
                // cached. This cannot loop, because each restart knows more about the version.
                *self = ClusterBuild::start(&self.cluster, self.installed, input, artifacts);
                continue;
            }
            input
                .renderer
                .run_on_free_core(|| self.prepare_round(input, artifacts));
        }
    }

    /// Finishes everything that needs no kustomize, and prepares the Kustomizations of the next
    /// round.
    fn prepare_round(&mut self, input: &Input<'_>, artifacts: &Artifacts) {
        loop {
            let waiting: Vec<(WaitsFor, usize)> = self
                .parts
                .iter()
                .enumerate()
                .filter_map(|(index, part)| Some((self.waits_for(part, input)?, index)))
                .collect();
            let mut ready: Vec<usize> = waiting
                .iter()
                .filter(|(waiting, _)| *waiting == WaitsFor::Nothing)
                .map(|(_, index)| *index)
                .collect();
            if ready.is_empty() {
                // All parts wait, so nothing can provide what they need. Build one of them without
                // it.
                let next = waiting.iter().min_by_key(|(waiting, index)| {
                    (*waiting, self.has_missing_config(*index), *index)
                });
                ready.extend(next.map(|(_, index)| *index));
            }
            let (new, finished): (Vec<usize>, Vec<usize>) = ready
                .into_iter()
                .partition(|index| self.parts[*index].needs_rendering());
            for index in &finished {
                self.finish(*index, input.external);
            }
            if finished.is_empty() {
                self.pending = parallel_map_short(&new, 8, |index| {
                    (*index, self.prepare(*index, input, artifacts))
                });
                return;
            }
        }
    }

    /// Returns what a part waits for, or `None` if it is done.
    fn waits_for(&self, part: &Part, input: &Input<'_>) -> Option<WaitsFor> {
        let Part { object, stage, .. } = part;
        Some(match stage {
            Stage::Done(_) => return None,
            Stage::New if part.needs_rendering() => {
                let is_known = self
                    .sources
                    .contains(&source_of(object), input.source_overrides);
                if is_known {
                    WaitsFor::Nothing
                } else {
                    WaitsFor::Required
                }
            }
            Stage::New => match missing_providers(object, &self.providers) {
                MissingProviders::None if self.misses_copied_data(object) => WaitsFor::Optional,
                MissingProviders::None => WaitsFor::Nothing,
                MissingProviders::Selected => WaitsFor::Selected,
                MissingProviders::Named => WaitsFor::Required,
            },
            Stage::Rendered(_) => match variables::missing_references(
                &object.0["spec"],
                object.namespace(),
                &self.config,
            ) {
                MissingReferences::None => WaitsFor::Nothing,
                MissingReferences::Optional => WaitsFor::Optional,
                MissingReferences::Required => WaitsFor::Required,
            },
        })
    }

    /// Whether a rendered Kustomization needs an object that another one contains, which waits too.
    fn has_missing_config(&self, index: usize) -> bool {
        let Part { object, .. } = &self.parts[index];
        let namespace = object.namespace();
        let is_missing = |reference: &variables::Reference<'_>| {
            self.config
                .data(reference.kind, namespace, reference.name)
                .is_none()
        };
        let missing: Vec<_> = variables::references(&object.0["spec"])
            .filter(is_missing)
            .collect();
        let is_one = |other: &Object| {
            missing
                .iter()
                .any(|one| one.kind == other.kind() && one.name == other.name())
        };
        let mut others = self
            .parts
            .iter()
            .enumerate()
            .filter(|(other, _)| *other != index);
        others.any(|(_, part)| match &part.stage {
            Stage::Rendered(Ok(rendered)) => rendered
                .documents
                .iter()
                .any(|document| is_one(&document.object)),
            _ => false,
        })
    }

    /// Whether a ResourceSet copies the data of an object that is not known yet.
    fn misses_copied_data(&self, set: &Object) -> bool {
        let resources = set.0["spec"]["resources"].as_array().into_iter().flatten();
        resources
            .map(|resource| Object(resource.clone()))
            .any(|resource| self.is_copy_of_unknown(&resource))
    }

    fn is_copy_of_unknown(&self, object: &Object) -> bool {
        copy_source(object).is_some_and(|(namespace, name)| {
            self.config.data(object.kind(), namespace, name).is_none()
        })
    }

    fn prepare(
        &self,
        index: usize,
        input: &Input<'_>,
        artifacts: &Artifacts,
    ) -> Result<PendingRender> {
        let object = &self.parts[index].object;
        let source = source_of(object);
        let namespace = object.0["spec"]["sourceRef"]["namespace"].as_str();
        if self.flux.forbids_other_namespaces
            && namespace.is_some_and(|namespace| namespace != object.namespace())
        {
            return Err(Error::OtherNamespace {
                source_name: source,
                namespace: object.namespace().to_owned(),
            });
        }
        let artifact =
            self.sources
                .artifact(&source, input.tree, input.source_overrides, artifacts)?;
        let spec = &object.0["spec"];
        let key = spec.to_string();
        let build = match artifact.rendered(&key) {
            // Another cluster has rendered the same.
            Some(rendered) => PreparedBuild::Cached(rendered),
            None => input
                .renderer
                .prepare(&artifact.tree, &source, spec)
                .map_err(|error| artifact.locate(error))?,
        };
        let gaps = artifact.gaps_at(spec["path"].as_str().unwrap_or_default());
        Ok(PendingRender {
            artifact,
            key,
            build,
            gaps,
        })
    }

    /// Finishes a ResourceSet or a rendered Kustomization, and adds what its objects define.
    fn finish(&mut self, index: usize, external_values: &ExternalValues) {
        let part = &mut self.parts[index];
        let spec = &part.object.0["spec"];
        let documents = match &part.stage {
            Stage::Rendered(Ok(rendered)) => Arc::clone(&rendered.documents),
            _ => Arc::default(),
        };
        let built = match std::mem::replace(&mut part.stage, Stage::New) {
            Stage::Done(built) => built,
            Stage::New => resource_set::build(
                &part.object,
                part.decoy.as_ref(),
                &self.providers,
                &self.config,
            )
            .map(|built| {
                let (objects, decoys) = built.into_iter().unzip();
                Built {
                    objects,
                    decoys,
                    used_variables: BTreeSet::new(),
                    kept: BTreeSet::new(),
                    gaps: Vec::new(),
                    uses_lookup: false,
                }
            }),
            Stage::Rendered(rendered) => rendered.and_then(|mut rendered| {
                part.files = std::mem::take(&mut rendered.files);
                if let Some(absent) = rendered.remote.iter().find(|one| one.is_absent) {
                    return Err(absent.to_error());
                }
                let unset = self.flux.unset_variables();
                let own_config = own_config::add(
                    &part.object,
                    &rendered,
                    &self.config,
                    unset,
                    external_values,
                );
                let config = own_config.as_ref().unwrap_or(&self.config);
                let variables =
                    || variables::collect(spec, part.object.namespace(), config, external_values);
                let post_build::Output {
                    objects,
                    decoys,
                    used_variables,
                    unknown_objects,
                } = post_build::process(&rendered, spec, unset, variables)?;
                let remote = rendered.remote.iter().map(RemoteReference::to_error);
                let gaps = remote
                    .chain(unknown_objects)
                    .chain(std::mem::take(&mut part.gaps))
                    .collect();
                Ok(Built {
                    objects,
                    decoys,
                    used_variables,
                    kept: BTreeSet::new(),
                    gaps,
                    uses_lookup: false,
                })
            }),
        };
        let parent = applier_id(&part.object);
        if built.is_err() {
            let sources = documents
                .iter()
                .map(|document| &document.object)
                .filter(|object| object.group() == FLUX_SOURCE_GROUP);
            self.failed_sources.extend(sources.map(|source| {
                (
                    format!("{}/{}", source.kind(), namespaced_name(source)),
                    parent.clone(),
                )
            }));
        }
        let is_for_other_cluster = spec["kubeConfig"].is_object();
        let mut children = Vec::new();
        if let Ok(built) = &built
            && !is_for_other_cluster
        {
            for (object, decoy) in built.objects.iter().zip(&built.decoys) {
                if object.is_flux_kustomization() || object.is(FLUX_OPERATOR_GROUP, "ResourceSet") {
                    children.push((object.clone(), decoy.clone()));
                } else {
                    self.add_definition(object, decoy.as_ref());
                }
            }
        }
        self.parts[index].stage = Stage::Done(built);
        for (child, decoy) in children {
            self.add_child(child, decoy, &parent);
        }
    }

    /// Adds an object that other builds may need.
    fn add_definition(&mut self, object: &Object, decoy: Option<&Value>) {
        self.sources.add(object);
        if object.is(FLUX_OPERATOR_GROUP, "ResourceSetInputProvider") {
            let key = (object.namespace().to_owned(), object.name().to_owned());
            self.providers.entry(key).or_insert_with(|| object.clone());
        }
        // Without the data, a message about the missing object is more helpful than one about each
        // variable.
        if !self.is_copy_of_unknown(object) {
            self.config.add(object, decoy);
        }
    }

    fn add_child(&mut self, object: Object, decoy: Option<Value>, parent: &str) {
        let id = applier_id(&object);
        match self
            .parts
            .iter_mut()
            .find(|existing| applier_id(&existing.object) == id)
        {
            None => {
                let parent = Some(parent.to_owned());
                self.parts.push(Part {
                    object,
                    decoy,
                    parent,
                    stage: Stage::New,
                    files: Vec::new(),
                    gaps: Vec::new(),
                });
            }
            // The root Kustomization usually applies itself.
            Some(existing)
                if existing.parent.is_none() || existing.object.0["spec"] == object.0["spec"] => {}
            Some(existing) => {
                let first = existing.parent.clone().unwrap_or_default();
                if first != parent {
                    let kind = object.kind().to_owned();
                    let name = namespaced_name(&object);
                    existing.stage = Stage::Done(Err(Error::TwoParents {
                        kind,
                        name,
                        first,
                        second: parent.to_owned(),
                    }));
                }
            }
        }
    }

    pub(super) fn into_cluster(self) -> Cluster {
        let appliers = self.parts.into_iter().map(|part| Applier {
            object: part.object,
            parent: part.parent,
            files: part.files,
            location: None,
            outcome: match part.stage {
                Stage::Done(Err(Error::NoSource(name) | Error::NoPath { path: name, .. }))
                    if name.contains(PLACEHOLDER) =>
                {
                    Err(Error::NotRendered(
                        "its path or source has a variable that only the cluster knows.".to_owned(),
                    ))
                }
                Stage::Done(Err(Error::NoSource(source))) => {
                    Err(match self.failed_sources.get(&source) {
                        Some(owner) => Error::NotRendered(format!(
                            "its source {source} is in Kustomization {owner}, which fails."
                        )),
                        None => Error::NoSource(source),
                    })
                }
                Stage::Done(outcome) => outcome,
                Stage::New | Stage::Rendered(_) => {
                    Err(Error::Usage("the build did not finish".to_owned()))
                }
            },
        });
        Cluster {
            name: self.cluster.name,
            folder: self.cluster.folder,
            location: self.cluster.location,
            kustomizations: sort_by_dependencies(appliers.collect()),
            releases: Vec::new(),
            config: self.config,
            sources: self.sources,
            flux: self.installed,
            guesses: Vec::new(),
            guessed_objects: Vec::new(),
        }
    }
}

/// Sorts by name, but parents before children and dependencies before dependents. Those in a
/// dependency cycle come last.
fn sort_by_dependencies(mut unsorted: Vec<Applier>) -> Vec<Applier> {
    unsorted.sort_by_key(Applier::id);
    let all: BTreeSet<String> = unsorted.iter().map(Applier::id).collect();
    let mut done = BTreeSet::new();
    let mut sorted = Vec::with_capacity(unsorted.len());
    while !unsorted.is_empty() {
        let is_next = |applier: &Applier| {
            let mut predecessors = applier.parent.iter().cloned().chain(applier.depends_on());
            predecessors.all(|id| done.contains(&id) || !all.contains(&id))
        };
        let next = unsorted.iter().position(is_next).unwrap_or(0);
        let applier = unsorted.remove(next);
        done.insert(applier.id());
        sorted.push(applier);
    }
    sorted
}
