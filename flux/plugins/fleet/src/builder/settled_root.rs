//! Finds the root Kustomization of a cluster as it is once Flux has reconciled it.
//!
//! Flux Operator creates it from a FluxInstance and patches it. The one of `flux bootstrap` is
//! among the objects that it applies itself, so patches and variables in the repository change it.
//! Both can change more than once until they settle.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{Input, source_id, source_of};
use crate::builder::flux_version::FluxVersion;
use crate::builder::post_build;
use crate::clusters::{Definition, FluxInstance, SyncManifest, UnbuiltCluster};
use crate::error::{Error, Result};
use crate::kubernetes::object::{Object, ObjectId};
use crate::release::REVISION;
use crate::render::kustomization::{Document, Rendered};
use crate::render::sources::{Artifact, Artifacts, Sources};
use crate::render::variables::{self, ConfigStore};
use crate::repository::tree::Tree;

/// A root that still changes after this many rounds never settles, for example because it adds to
/// its own variables.
const MAX_RECONCILIATIONS: usize = 5;

/// The root Kustomization, and what determines how it is built.
pub(super) struct SettledRoot {
    pub(super) kustomization: Object,
    /// Its source, if the repository defines it.
    pub(super) source: Option<Object>,
    /// The ConfigMaps and Secrets in its `substituteFrom` that it applies itself, or through a
    /// Kustomization of the same name. It needs them first, so they were created by hand.
    pub(super) config: Vec<OwnConfig>,
    pub(super) flux: FluxVersion,
}

/// A ConfigMap or Secret, and the same object built with other secrets.
pub(super) type OwnConfig = (Object, Option<Value>);

impl SettledRoot {
    /// Reconciles the root until it no longer changes. Only fails if the root cannot be known.
    pub(super) fn find(
        cluster: &UnbuiltCluster,
        input: &Input<'_>,
        artifacts: &Artifacts,
    ) -> Result<Self> {
        if let Some(error) = cluster.error() {
            return Err(error);
        }
        let mut current = match &cluster.definition {
            Definition::Manifest(SyncManifest::Instance(instance)) => {
                SettledRoot::of_instance(instance, input)?
            }
            _ => SettledRoot::initial(cluster),
        };
        for _ in 0..MAX_RECONCILIATIONS {
            // The build of the cluster fails in the same way, and reports it.
            let Ok(next) = current.reconcile(cluster, input, artifacts) else {
                break;
            };
            if next.is_like(&current) {
                break;
            }
            current = next;
        }
        Ok(current)
    }

    /// Returns the root as its manifest defines it.
    pub(super) fn initial(cluster: &UnbuiltCluster) -> Self {
        let (kustomization, source) = cluster.sync_objects();
        SettledRoot {
            kustomization,
            source,
            config: Vec::new(),
            flux: FluxVersion::default(),
        }
    }

    /// Returns what Flux Operator creates for a FluxInstance.
    fn of_instance(instance: &FluxInstance, input: &Input<'_>) -> Result<Self> {
        let (source, kustomization) = instance.sync_objects();
        let flux = FluxVersion::of_instance(instance);
        let is_for_sync = |patch: &&Value| {
            let text = patch["patch"].as_str().unwrap_or_default();
            patch["target"].is_object()
                || [&source, &kustomization]
                    .iter()
                    .any(|object| is_patch_of(text, object))
        };
        let patches: Vec<&Value> = instance.patches().filter(is_for_sync).collect();
        let mut settled = SettledRoot {
            kustomization,
            source: Some(source),
            config: Vec::new(),
            flux,
        };
        if !patches.is_empty() {
            let objects = [
                ("source.yaml", settled.source.as_ref()),
                ("sync.yaml", Some(&settled.kustomization)),
            ];
            let file = |(name, object): (&str, Option<&Object>)| {
                Some((
                    name.to_owned(),
                    inferadb_go_compat::yaml::emit(&object?.0).into_bytes(),
                ))
            };
            let files = Tree::from_memory(objects.into_iter().filter_map(file));
            let rendered =
                input
                    .renderer
                    .render(&files, "the FluxInstance", &json!({"patches": patches}))?;
            for document in rendered.documents.iter() {
                if document.object.is_flux_kustomization() {
                    settled.kustomization = document.object.clone();
                } else {
                    settled.source = Some(document.object.clone());
                }
            }
        }
        // Terraform keeps that source at a commit of the same repository.
        let own = settled.source.as_ref().map(|source| json!(source.name()));
        let name = settled.kustomization.0.pointer_mut("/spec/sourceRef/name");
        if let Some((name, own)) = name.filter(|name| **name == REVISION).zip(own) {
            *name = own;
        }
        Ok(settled)
    }

    /// Returns the root after Flux has applied it once more.
    fn reconcile(
        &self,
        cluster: &UnbuiltCluster,
        input: &Input<'_>,
        artifacts: &Artifacts,
    ) -> Result<Self> {
        let source_name = source_of(&self.kustomization);
        let mut sources = Sources::new(
            source_name.clone(),
            cluster.artifact_folder.clone(),
            input.renderer.downloads.clone(),
        );
        if let Some(source) = &self.source {
            sources.add(source);
        }
        let artifact =
            sources.artifact(&source_name, input.tree, input.source_overrides, artifacts)?;
        let render = |kustomization: &Object| {
            let spec = &kustomization.0["spec"];
            let key = spec.to_string();
            let rendered = artifact.rendered(&key).map_or_else(
                || input.renderer.render(&artifact.tree, &source_name, spec),
                Ok,
            )?;
            artifact.add_rendered(key, &rendered);
            Ok::<_, Error>(rendered)
        };
        let rendered = render(&self.kustomization)?;
        let mut of_children = Vec::new();
        for Document { object, .. } in rendered.documents.iter() {
            // Its own build reports why it fails.
            if self.may_get_config_from(object)
                && let Ok(child) = render(object)
            {
                let objects = child.documents.iter().map(|document| &document.object);
                let config = objects.filter(|object| self.refers_to(object));
                of_children.extend(config.map(|object| (object.clone(), None)));
            }
        }
        let flux = if self.flux.is_known() {
            self.flux
        } else {
            self.flux.or(installed_version(&rendered, &artifact))
        };
        let post_build::Output {
            objects, decoys, ..
        } = self.apply(&rendered, &of_children, flux, input)?;
        let own = objects
            .iter()
            .zip(decoys)
            .filter(|(object, _)| self.refers_to(object));
        let own = own.map(|(object, decoy)| (object.clone(), decoy));
        let config = own.chain(of_children).collect();
        let instance = objects.iter().find_map(FluxInstance::from_object);
        let find = |id: &ObjectId| objects.iter().find(|object| object.id() == *id);
        let (kustomization, source, flux) = match (&cluster.definition, instance) {
            (
                Definition::Manifest(SyncManifest::Instance(_)) | Definition::Assumed { .. },
                Some(instance),
            ) => {
                let created = SettledRoot::of_instance(&instance, input)?;
                (created.kustomization, created.source, created.flux.or(flux))
            }
            // Flux Operator reverts other changes.
            (Definition::Manifest(SyncManifest::Instance(_)), None) => {
                (self.kustomization.clone(), self.source.clone(), flux)
            }
            _ => {
                let kustomization = find(&self.kustomization.id()).unwrap_or(&self.kustomization);
                let source = find(&source_id(kustomization)).or(self.source.as_ref());
                (kustomization.clone(), source.cloned(), flux)
            }
        };
        Ok(SettledRoot {
            kustomization,
            source,
            config,
            flux,
        })
    }

    /// Builds the objects that determine the root, among those that it applies.
    fn apply(
        &self,
        rendered: &Rendered,
        of_children: &[OwnConfig],
        flux: FluxVersion,
        input: &Input<'_>,
    ) -> Result<post_build::Output> {
        let spec = &self.kustomization.0["spec"];
        let namespace = self.kustomization.namespace();
        let ids = [self.kustomization.id(), source_id(&self.kustomization)];
        let is_relevant = |object: &Object| {
            ids.contains(&object.id())
                || self.refers_to(object)
                || FluxInstance::from_object(object).is_some()
        };
        let relevant = rendered
            .documents
            .iter()
            .filter(|document| is_relevant(&document.object));
        let copy = |document: &Document| Document {
            text: document.text.clone(),
            object: document.object.clone(),
        };
        let relevant = Rendered {
            documents: Arc::new(relevant.map(copy).collect()),
            files: Vec::new(),
            remote: Vec::new(),
        };
        let mut config = ConfigStore::default();
        let external = input.external.objects.iter().map(|object| (object, None));
        let own = (of_children.iter().chain(&self.config))
            .map(|(object, decoy)| (object, decoy.as_ref()));
        // The first round has no substituted version of these objects, so it uses the rendered one.
        let rendered = relevant
            .documents
            .iter()
            .map(|document| (&document.object, None))
            .filter(|(object, _)| self.refers_to(object));
        for (object, decoy) in external.chain(own).chain(rendered) {
            config.add(object, decoy);
        }
        let variables = || variables::collect(spec, namespace, &config, input.external);
        post_build::process(&relevant, spec, flux.unset_variables(), variables)
    }

    /// Whether an object is a Kustomization that has the name of an entry of `substituteFrom`, and
    /// that can be built before the root's variables are known.
    fn may_get_config_from(&self, object: &Object) -> bool {
        let mut references = variables::references(&self.kustomization.0["spec"]);
        object.is_flux_kustomization()
            && references.any(|reference| reference.name == object.name())
            && object.0["spec"]["postBuild"].is_null()
            && source_of(object) == source_of(&self.kustomization)
    }

    /// Whether `substituteFrom` contains an object.
    fn refers_to(&self, object: &Object) -> bool {
        let is_same = |reference: variables::Reference<'_>| {
            reference.kind == object.kind() && reference.name == object.name()
        };
        object.api_version() == "v1"
            && object.namespace() == self.kustomization.namespace()
            && variables::references(&self.kustomization.0["spec"]).any(is_same)
    }

    /// Whether both give the same cluster.
    fn is_like(&self, other: &Self) -> bool {
        let spec = |object: &Object| object.0["spec"].clone();
        spec(&self.kustomization) == spec(&other.kustomization)
            && self.source.as_ref().map(spec) == other.source.as_ref().map(spec)
            && self.config == other.config
            && self.flux == other.flux
    }
}

/// Returns the version of Flux that a build installs, or will install.
fn installed_version(rendered: &Rendered, artifact: &Artifact) -> FluxVersion {
    let version = FluxVersion::of_documents(&rendered.documents);
    if version.is_known() {
        return version;
    }
    let texts = rendered
        .files
        .iter()
        .filter_map(|file| artifact.tree.text(file).ok());
    texts.fold(version, |version, text| {
        version.or(FluxVersion::of_file(&text))
    })
}

/// Whether a patch without a target has the kind and name of an object.
fn is_patch_of(patch: &str, object: &Object) -> bool {
    inferadb_go_compat::yaml::parse_one(patch).is_ok_and(|node| {
        let patch = Object(node.to_json());
        patch.kind() == object.kind() && patch.name() == object.name()
    })
}
