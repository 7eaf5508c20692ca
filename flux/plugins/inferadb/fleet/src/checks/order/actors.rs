//! The objects that controllers work on after Flux has applied them, and what each adds to a
//! cluster.

use std::collections::{BTreeSet, HashMap};

use crate::builder::{Applier, Cluster, namespaced_name, source_id};
use crate::checks::ownership::BUILT_IN_NAMESPACES;
use crate::kubernetes::created_objects::CreatedObjects;
use crate::kubernetes::object::{FLUX_OPERATOR_GROUP, FLUX_SOURCE_GROUP, Object, ObjectId};

/// How far an actor has come.
#[derive(Clone, Copy)]
pub(super) enum Stage {
    /// It has all its inputs. Flux applies Namespaces and CustomResourceDefinitions at this point.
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

/// Something that must exist.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Need {
    Definition { group: String, kind: String },
    Object(ObjectId),
}

impl Need {
    pub(super) fn namespace(name: &str) -> Self {
        Need::Object(ObjectId {
            group: String::new(),
            kind: "Namespace".to_owned(),
            namespace: String::new(),
            name: name.to_owned(),
        })
    }

    /// Returns what exists once an object is applied, and the stage in which Flux applies it.
    fn met_by(object: &Object) -> (Self, Stage) {
        if object.is("apiextensions.k8s.io", "CustomResourceDefinition") {
            let spec = &object.0["spec"];
            let [group, kind] = [&spec["group"], &spec["names"]["kind"]]
                .map(|text| text.as_str().unwrap_or_default().to_owned());
            (Need::Definition { group, kind }, Stage::Started)
        } else if object.is("", "Namespace") {
            (Need::namespace(object.name()), Stage::Started)
        } else {
            (Need::Object(object.id()), Stage::Applied)
        }
    }
}

/// A Kustomization, ResourceSet, Helm release, source, workload or Certificate.
pub(super) struct Actor<'c> {
    pub(super) object: &'c Object,
    /// The actor that applies it. The root has none.
    pub(super) parent: Option<usize>,
    /// Its objects, if they are built, and are for this cluster.
    pub(super) built: Option<&'c Applier>,
    /// What controllers create from its objects.
    created: CreatedObjects,
}

impl<'c> Actor<'c> {
    pub(super) fn objects(&self) -> &'c [Object] {
        self.built.map_or(&[], Applier::objects)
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
            .extend(external.iter().map(|object| Need::met_by(object).0));
        for root in cluster
            .kustomizations
            .iter()
            .filter(|one| one.parent.is_none())
        {
            actors
                .existing
                .push(Need::namespace(root.object.namespace()));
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
        self.by_id.entry(object.id()).or_insert_with(|| {
            self.all.push(Actor {
                object,
                parent,
                built: None,
                created: CreatedObjects::default(),
            });
            self.all.len() - 1
        });
    }

    fn add_objects_of(&mut self, index: usize) {
        let own = self.all[index].object;
        let spec = &own.0["spec"];
        if own.is_helm_release() && spec["install"]["createNamespace"] == true {
            let namespace = spec["targetNamespace"].as_str().unwrap_or(own.namespace());
            self.provide((Need::namespace(namespace), Stage::Started), index);
        }
        for object in self.all[index].objects() {
            self.all[index].created.add(object);
            self.provide(Need::met_by(object), index);
            if is_actor(object) {
                self.add(object, Some(index));
            }
        }
    }

    fn provide(&mut self, (need, stage): (Need, Stage), actor: usize) {
        self.providers
            .entry(need)
            .or_default()
            .insert(event(actor, stage));
    }

    pub(super) fn find(&self, id: &ObjectId) -> Option<usize> {
        self.by_id.get(id).copied()
    }

    /// Returns the events of which each meets a need. There are none if it is met from the start,
    /// or if nothing in the repository meets it, which other rules report.
    pub(super) fn providers(&self, need: &Need) -> Vec<usize> {
        if self.existing.contains(need) {
            return Vec::new();
        }
        let mut events = self.providers.get(need).cloned().unwrap_or_default();
        match need {
            // They are installed with Flux, even if Flux updates them later.
            Need::Definition { group, .. }
                if group.ends_with(".fluxcd.io") || group == FLUX_OPERATOR_GROUP =>
            {
                events.clear();
            }
            Need::Definition { .. } => {}
            Need::Object(id) => {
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
        }
        Vec::from_iter(events)
    }
}

/// Whether an object is not ready without other objects.
fn is_actor(object: &Object) -> bool {
    match (object.group(), object.kind()) {
        ("apps", "Deployment" | "StatefulSet") => object.0["spec"]["replicas"] != 0,
        ("apps", "DaemonSet")
        | ("batch", "Job")
        | ("", "Pod")
        | ("cert-manager.io", "Certificate")
        | (FLUX_OPERATOR_GROUP, "ResourceSet")
        | (FLUX_SOURCE_GROUP, _) => true,
        _ => object.is_flux_kustomization() || object.is_helm_release(),
    }
}
