//! What each actor waits for, as kustomize-controller 1.9 and helm-controller 1.6 do.

use std::collections::HashSet;

use inferadb_go_compat::field_path::{PathSegment, parse_path};
use serde_json::Value;

use super::actors::{Actor, Actors, Stage, event};
use super::deadlocks::Requirement;
use super::needs::Need;
use crate::builder::is_substitution_disabled;
use crate::checks::references::{Reference, ReferenceType, collect};
use crate::kubernetes::object::{FLUX_SOURCE_GROUP, Object, ObjectId};

/// A field that makes an actor wait.
pub(super) struct Cause<'c> {
    pub(super) object: &'c Object,
    /// The actor that applies the object.
    pub(super) owner: Option<usize>,
    pub(super) path: Vec<PathSegment>,
    /// `None` if the actor waits for its own objects to become ready.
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
        for applier in &actor.appliers {
            list.add_health_check(*applier, index);
        }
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
        if actor.parent.is_some() && !self.actors.exists(actor.object) {
            let appliers = actor.appliers.iter();
            self.requirements.push(Requirement {
                event: started,
                any_of: appliers.map(|one| event(*one, Stage::Applied)).collect(),
                cause: None,
            });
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
        let object = actor.object;
        // A source that exists before Flux starts already has all it needs.
        if object.group() == FLUX_SOURCE_GROUP && self.actors.exists(object) {
            return;
        }
        let spec = &object.0["spec"];
        let own = (object, actor.parent);
        let impersonates = object.is_flux_kustomization() || object.is_helm_release();
        for reference in collect(object)
            .into_iter()
            .filter(|one| !one.name.is_empty())
        {
            let id = id_of(&reference);
            let (stage, need) = match reference.reference_type {
                // `wait` replaces `healthChecks`, and Flux leaves out the Kustomization itself.
                ReferenceType::HealthCheck
                    if spec["wait"] == true
                        || actor.built.is_none()
                        || id == object.id()
                        || has_expression(spec, &id.kind) =>
                {
                    continue;
                }
                ReferenceType::HealthCheck => (Stage::Ready, Need::Object(id)),
                ReferenceType::ServiceAccount if impersonates => {
                    (Stage::Started, Need::binding(&id.namespace, &id.name))
                }
                _ if is_dispensable(&reference, actor) => continue,
                _ => (Stage::Started, Need::Object(id)),
            };
            self.add_need(event(index, stage), need, own, reference.path);
        }
        if object.is_helm_release() && !spec["kubeConfig"].is_object() {
            // The objects of a chart need not be in the target namespace.
            let target = actor.objects().is_empty().then_some("targetNamespace");
            for field in target.into_iter().chain(["storageNamespace"]) {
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

    /// Adds what the API server needs to accept each object that the actor applies.
    fn add_needs_of_objects(&mut self, index: usize, actor: &Actor<'c>) {
        // A ResourceSet can apply its objects in several steps.
        if actor.object.0["spec"]["steps"].is_array() {
            return;
        }
        let applied = event(index, Stage::Applied);
        for object in actor.applied_objects() {
            let definition = Need::Definition {
                group: object.group().to_owned(),
                kind: object.kind().to_owned(),
            };
            let namespace = Need::namespace(object.namespace());
            for (need, path) in [(definition, "kind"), (namespace, "metadata.namespace")] {
                self.add_need(applied, need, (object, Some(index)), parse_path(path));
            }
            // Flux' dry run fails for a Pod whose ServiceAccount or PriorityClass is missing. Helm
            // has no dry run, and creates both before the Pod.
            if object.is("", "Pod") && !actor.object.is_helm_release() {
                for reference in collect(object) {
                    if matches!(
                        reference.reference_type,
                        ReferenceType::ServiceAccount | ReferenceType::PriorityClass
                    ) {
                        let need = Need::Object(id_of(&reference));
                        self.add_need(applied, need, (object, Some(index)), reference.path);
                    }
                }
            }
        }
    }

    /// Makes an applier wait until an actor is ready, if it does.
    fn add_health_check(&mut self, applier: usize, actor: usize) {
        let owner = &self.actors.all[applier];
        if waits_for(owner.object, self.actors.all[actor].object) {
            self.requirements.push(Requirement {
                event: event(applier, Stage::Ready),
                any_of: vec![event(actor, Stage::Ready)],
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

fn id_of(reference: &Reference) -> ObjectId {
    ObjectId {
        group: reference.group.clone(),
        kind: reference.kind.clone(),
        namespace: reference.namespace.clone(),
        name: reference.name.clone(),
    }
}

/// Whether an applier is not ready before one of its objects is.
fn waits_for(applier: &Object, object: &Object) -> bool {
    let spec = &applier.0["spec"];
    let waits = if applier.is_helm_release() {
        let install = &spec["install"];
        let is_workload = matches!(object.group(), "" | "apps" | "batch");
        install["disableWait"] != true
            && (object.kind() != "Job" || install["disableWaitForJobs"] != true)
            && (is_workload || spec["waitStrategy"]["name"] != "legacy")
    } else {
        // With `IfNotPresent`, Flux' second attempt skips the object and its health check.
        spec["wait"] == true && !object.has_flux_setting("ssa", "ifnotpresent")
    };
    let has_no_status = object.kind() == "HelmRepository" && object.0["spec"]["type"] == "oci";
    waits && !has_no_status && !has_expression(spec, object.kind())
}

/// Whether an expression decides about the health of a kind. It can accept what is not ready.
fn has_expression(spec: &Value, kind: &str) -> bool {
    let mut expressions = spec["healthCheckExprs"].as_array().into_iter().flatten();
    // Flux first waits for `observedGeneration`, which a Kustomization sets once it is ready.
    kind != "Kustomization"
        && expressions.any(|one| one["kind"].as_str().is_none_or(|own| own == kind))
}

/// Whether an actor can work although the object of a reference does not exist yet.
fn is_dispensable(reference: &Reference, actor: &Actor<'_>) -> bool {
    let is_pull_secret = reference
        .path
        .contains(&PathSegment::Key("imagePullSecrets".to_owned()));
    // Flux only reads the variables when it reaches an object that allows substitution.
    is_pull_secret
        || (reference.is_for_variables() && actor.objects().iter().all(is_substitution_disabled))
}
