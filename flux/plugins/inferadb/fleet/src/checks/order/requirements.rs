//! What each actor waits for, as kustomize-controller 1.9 and helm-controller 1.6 do.

use std::collections::HashSet;

use inferadb_go_compat::field_path::{PathSegment, parse_path};

use super::actors::{Actor, Actors, Need, Stage, event};
use super::deadlocks::Requirement;
use crate::builder::is_substitution_disabled;
use crate::checks::references::{Reference, ReferenceType, collect};
use crate::kubernetes::object::{Object, ObjectId};

/// A field that makes an actor wait.
pub(super) struct Cause<'c> {
    pub(super) object: &'c Object,
    /// The actor that applies the object.
    pub(super) owner: Option<usize>,
    pub(super) path: Vec<PathSegment>,
    /// Nothing if it waits until its own objects are ready.
    pub(super) need: Option<Need>,
}

/// Returns all requirements. Those that name an object come first, as they make the best findings.
pub(super) fn of<'c>(actors: &Actors<'c>) -> Vec<Requirement<Cause<'c>>> {
    let mut list = List {
        actors,
        requirements: Vec::new(),
        needs: HashSet::new(),
    };
    for (index, actor) in actors.all.iter().enumerate() {
        list.add_sequence(index, actor);
        list.add_references(index, actor);
        list.add_needs_of_objects(index, actor);
    }
    for (index, actor) in actors.all.iter().enumerate() {
        list.add_health_check(index, actor);
    }
    list.requirements
}

struct List<'a, 'c> {
    actors: &'a Actors<'c>,
    requirements: Vec<Requirement<Cause<'c>>>,
    /// Many objects of an actor have the same needs.
    needs: HashSet<(usize, Need)>,
}

impl<'c> List<'_, 'c> {
    fn add_order(&mut self, earlier: usize, event: usize) {
        self.requirements.push(Requirement {
            event,
            any_of: vec![earlier],
            cause: None,
        });
    }

    fn add_need(
        &mut self,
        event: usize,
        need: Need,
        (object, owner): (&'c Object, Option<usize>),
        path: Vec<PathSegment>,
    ) {
        if !self.needs.insert((event, need.clone())) {
            return;
        }
        let any_of = self.actors.providers(&need);
        if !any_of.is_empty() {
            let cause = Some(Cause {
                object,
                owner,
                path,
                need: Some(need),
            });
            self.requirements.push(Requirement {
                event,
                any_of,
                cause,
            });
        }
    }

    /// Adds the order of the stages, and `dependsOn`, whose cycles another rule reports.
    fn add_sequence(&mut self, index: usize, actor: &Actor<'c>) {
        let started = event(index, Stage::Started);
        self.add_order(started, event(index, Stage::Applied));
        self.add_order(event(index, Stage::Applied), event(index, Stage::Ready));
        if let Some(parent) = actor.parent {
            self.add_order(event(parent, Stage::Applied), started);
        }
        let object = actor.object;
        if !object.is_flux_kustomization() && !object.is_helm_release() {
            return;
        }
        let dependencies = object.0["spec"]["dependsOn"]
            .as_array()
            .into_iter()
            .flatten();
        // An expression can accept a dependency that is not ready.
        for dependency in dependencies.filter(|one| one["readyExpr"].is_null()) {
            let id = ObjectId {
                namespace: dependency["namespace"]
                    .as_str()
                    .unwrap_or(object.namespace())
                    .to_owned(),
                name: dependency["name"].as_str().unwrap_or_default().to_owned(),
                ..object.id()
            };
            if let Some(dependency) = self.actors.find(&id) {
                self.add_order(event(dependency, Stage::Ready), started);
            }
        }
    }

    fn add_references(&mut self, index: usize, actor: &Actor<'c>) {
        let spec = &actor.object.0["spec"];
        let own = (actor.object, actor.parent);
        for reference in collect(actor.object) {
            let stage = match reference.reference_type {
                // `wait` replaces `healthChecks`.
                ReferenceType::HealthCheck if spec["wait"] == true || actor.built.is_none() => {
                    continue;
                }
                ReferenceType::HealthCheck => Stage::Ready,
                _ if is_dispensable(&reference, actor) => continue,
                _ => Stage::Started,
            };
            let Reference {
                group,
                kind,
                namespace,
                name,
                path,
                ..
            } = reference;
            let need = Need::Object(ObjectId {
                group,
                kind,
                namespace,
                name,
            });
            self.add_need(event(index, stage), need, own, path);
        }
        if actor.object.is_helm_release() && !spec["kubeConfig"].is_object() {
            for field in ["targetNamespace", "storageNamespace"] {
                if let Some(namespace) = spec[field].as_str() {
                    let path = parse_path(&format!("spec.{field}"));
                    self.add_need(
                        event(index, Stage::Applied),
                        Need::namespace(namespace),
                        own,
                        path,
                    );
                }
            }
        }
    }

    /// Adds the definition and the namespace of each object that the actor applies.
    fn add_needs_of_objects(&mut self, index: usize, actor: &Actor<'c>) {
        // A ResourceSet can apply its objects in several steps.
        if actor.object.0["spec"]["steps"].is_array() {
            return;
        }
        let applied = event(index, Stage::Applied);
        for object in actor.objects() {
            let definition = Need::Definition {
                group: object.group().to_owned(),
                kind: object.kind().to_owned(),
            };
            let namespace = Need::namespace(object.namespace());
            for (need, path) in [(definition, "kind"), (namespace, "metadata.namespace")] {
                self.add_need(applied, need, (object, Some(index)), parse_path(path));
            }
        }
    }

    /// Makes the parent of an actor wait until that is ready, if it does.
    fn add_health_check(&mut self, index: usize, actor: &Actor<'c>) {
        let Some((parent, owner)) = actor
            .parent
            .map(|parent| (parent, &self.actors.all[parent]))
        else {
            return;
        };
        let spec = &owner.object.0["spec"];
        let waits = if owner.object.is_helm_release() {
            spec["install"]["disableWait"] != true
        } else {
            spec["wait"] == true
        };
        // An expression can accept an object that is not ready.
        let mut expressions = spec["healthCheckExprs"].as_array().into_iter().flatten();
        if waits
            && !expressions.any(|one| {
                one["kind"]
                    .as_str()
                    .is_none_or(|kind| kind == actor.object.kind())
            })
        {
            self.requirements.push(Requirement {
                event: event(parent, Stage::Ready),
                any_of: vec![event(index, Stage::Ready)],
                cause: Some(Cause {
                    object: owner.object,
                    owner: owner.parent,
                    path: parse_path("spec.wait"),
                    need: None,
                }),
            });
        }
    }
}

/// Whether an actor can work although the object of a reference does not exist yet.
fn is_dispensable(reference: &Reference, actor: &Actor<'_>) -> bool {
    let is_pull_secret = reference
        .path
        .contains(&PathSegment::Key("imagePullSecrets".to_owned()));
    // Flux reads variables when it comes to the first object that takes them.
    is_pull_secret
        || (reference.is_for_variables() && actor.objects().iter().all(is_substitution_disabled))
}
