//! The objects that controllers work on after Flux has applied them, and what each adds to a
//! cluster.

use std::collections::{BTreeSet, HashMap};

use super::needs::Need;
use crate::builder::{Applier, Cluster, namespaced_name, source_id};
use crate::checks::ownership::BUILT_IN_NAMESPACES;
use crate::kubernetes::created_objects::CreatedObjects;
use crate::kubernetes::object::{FLUX_OPERATOR_GROUP, FLUX_SOURCE_GROUP, Object, ObjectId};

/// How far an actor has come.
#[derive(Clone, Copy)]
pub(super) enum Stage {
    /// It has all its inputs. Flux applies Namespaces, definitions and classes at this point.
    Started,
    /// It has applied its other objects. One that the server refuses stops all of them.
    Applied,
    Ready,
}

pub(super) const STAGES: usize = 3;

/// Returns the number of the event that an actor reaches a stage.
pub(super) fn event(actor: usize, stage: Stage) -> usize {
    actor * STAGES + stage as usize
}

/// The accounts that the installation of Flux binds to `cluster-admin`.
const FLUX_ACCOUNTS: [&str; 3] = ["flux-operator", "helm-controller", "kustomize-controller"];

/// Returns the stage in which Flux applies an object (`ApplyAllStaged` in `fluxcd/pkg/ssa`).
fn stage_of(object: &Object) -> Stage {
    match object.kind() {
        "CustomResourceDefinition" | "Namespace" | "ClusterRole" => Stage::Started,
        kind if kind.ends_with("Class") => Stage::Started,
        _ => Stage::Applied,
    }
}

/// A Kustomization, ResourceSet, Helm release, source, workload or Certificate.
pub(super) struct Actor<'c> {
    pub(super) object: &'c Object,
    /// The first actor that applies it. The root has none.
    pub(super) parent: Option<usize>,
    /// All actors that apply it, except itself.
    pub(super) appliers: BTreeSet<usize>,
    /// Its objects, if they are built, and are for this cluster.
    pub(super) built: Option<&'c Applier>,
    /// What controllers create from its objects.
    created: CreatedObjects,
}

impl<'c> Actor<'c> {
    pub(super) fn objects(&self) -> &'c [Object] {
        self.built.map_or(&[], Applier::objects)
    }

    /// Returns its objects without those that tell kustomize-controller to skip them.
    pub(super) fn applied_objects(&self) -> impl Iterator<Item = &'c Object> + use<'c> {
        let can_skip = self.object.is_flux_kustomization();
        let objects = self.objects().iter();
        objects.filter(move |object| !(can_skip && object.is_ignored_by_flux()))
    }

    pub(super) fn title(&self) -> String {
        format!("{} {}", self.object.kind(), namespaced_name(self.object))
    }
}

/// The actors of a cluster.
pub(super) struct Actors<'c> {
    /// Parents come before their children.
    pub(super) all: Vec<Actor<'c>>,
    by_id: HashMap<ObjectId, usize>,
    providers: HashMap<Need, BTreeSet<usize>>,
    /// What is there before Flux starts.
    existing: Vec<Need>,
}

impl<'c> Actors<'c> {
    /// `external` are the objects that are created outside of the repository.
    pub(super) fn of(cluster: &'c Cluster, external: &[Object]) -> Self {
        let mut actors = Actors {
            all: Vec::new(),
            by_id: HashMap::new(),
            providers: HashMap::new(),
            existing: BUILT_IN_NAMESPACES.map(Need::namespace).into(),
        };
        actors
            .existing
            .extend(external.iter().flat_map(Need::met_by));
        for root in cluster
            .kustomizations
            .iter()
            .filter(|one| one.parent.is_none())
        {
            let namespace = root.object.namespace();
            actors.existing.push(Need::namespace(namespace));
            let bindings = FLUX_ACCOUNTS.map(|account| Need::binding(namespace, account));
            actors.existing.extend(bindings);
            actors.existing.push(Need::Object(source_id(&root.object)));
            actors.add(&root.object, None);
        }
        let local = cluster
            .appliers()
            .filter(|one| !one.spec()["kubeConfig"].is_object());
        let appliers: HashMap<ObjectId, &Applier> =
            local.map(|one| (one.object.id(), one)).collect();
        let mut index = 0;
        while let Some(actor) = actors.all.get_mut(index) {
            actor.built = appliers.get(&actor.object.id()).copied();
            actors.add_objects_of(index);
            index += 1;
        }
        actors
    }

    fn add(&mut self, object: &'c Object, parent: Option<usize>) {
        let index = *self.by_id.entry(object.id()).or_insert_with(|| {
            self.all.push(Actor {
                object,
                parent,
                appliers: BTreeSet::new(),
                built: None,
                created: CreatedObjects::default(),
            });
            self.all.len() - 1
        });
        let other = parent.filter(|parent| *parent != index);
        self.all[index].appliers.extend(other);
    }

    fn add_objects_of(&mut self, index: usize) {
        let own = self.all[index].object;
        let spec = &own.0["spec"];
        if own.is_helm_release() && spec["install"]["createNamespace"] == true {
            let namespace = spec["targetNamespace"].as_str().unwrap_or(own.namespace());
            self.provide(Need::namespace(namespace), event(index, Stage::Started));
        }
        for object in self.all[index].applied_objects() {
            self.all[index].created.add(object);
            for need in Need::met_by(object) {
                self.provide(need, event(index, stage_of(object)));
            }
            if is_actor(object) {
                self.add(object, Some(index));
            }
        }
    }

    fn provide(&mut self, need: Need, event: usize) {
        self.providers.entry(need).or_default().insert(event);
    }

    /// Whether an object is there before Flux starts.
    pub(super) fn exists(&self, object: &Object) -> bool {
        self.existing.contains(&Need::Object(object.id()))
    }

    pub(super) fn find(&self, id: &ObjectId) -> Option<usize> {
        self.by_id.get(id).copied()
    }

    /// Returns the events that meet a need. Any one of them is enough. There are none if the need
    /// is met from the start, or if nothing in the repository meets it, which other rules report.
    pub(super) fn providers(&self, need: &Need) -> Vec<usize> {
        let alternatives = need.alternatives();
        if need.is_built_in() || alternatives.iter().any(|one| self.existing.contains(one)) {
            return Vec::new();
        }
        let providers = alternatives
            .iter()
            .filter_map(|one| self.providers.get(one));
        let mut events: BTreeSet<usize> = providers.flatten().copied().collect();
        if let Need::Object(id) = need {
            if let Some(actor) = self.find(id) {
                return vec![event(actor, Stage::Ready)];
            }
            for (index, actor) in self.all.iter().enumerate() {
                if actor.built.is_some()
                    && actor.created.contains(&id.kind, &id.namespace, &id.name)
                {
                    events.insert(event(index, Stage::Applied));
                }
            }
        }
        Vec::from_iter(events)
    }
}

/// Whether an object is not ready without other objects.
fn is_actor(object: &Object) -> bool {
    let spec = &object.0["spec"];
    match (object.group(), object.kind()) {
        // Flux does not wait for the pods of such a StatefulSet.
        ("apps", "StatefulSet") if spec["updateStrategy"]["type"] == "OnDelete" => false,
        ("apps", "Deployment" | "StatefulSet") => spec["replicas"] != 0,
        ("apps", "DaemonSet")
        | ("batch", "Job")
        | ("", "Pod")
        | ("cert-manager.io", "Certificate")
        | (FLUX_OPERATOR_GROUP, "ResourceSet")
        | (FLUX_SOURCE_GROUP, _) => true,
        _ => object.is_flux_kustomization() || object.is_helm_release(),
    }
}
