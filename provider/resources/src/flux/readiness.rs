//! Decides whether Flux has deployed a revision, and otherwise what it waits for.
//!
//! `Ready` alone proves nothing: right after a change, each Kustomization is still ready for the
//! old revision and the old values. So the wait asks each for a reconciliation, once its source and
//! the Kustomization above it are done, and only believes the status that answers that request.

use std::collections::BTreeSet;

use talos::kubernetes::Kind;

use super::object::{
    GIT_SOURCE, HELM_RELEASE, Id, KUSTOMIZATION, OCI_SOURCE, Object, Objects, REQUEST, ROOT,
};
use super::sync::root_id;

/// The kinds that [`assess`] needs, from all namespaces.
pub(super) const KINDS: [Kind<'_>; 4] = [KUSTOMIZATION, HELM_RELEASE, GIT_SOURCE, OCI_SOURCE];

/// With the value `disabled`, no apply waits for the object. It may wait for a person, for example.
pub(super) const WAIT: &str = "inferadb.com/wait";

/// Parts of Flux' messages about failures that no retry can mend.
const FINAL_MESSAGES: [&str; 7] = [
    "authentication required",
    "authorization failed",
    "repository not found",
    "couldn't find remote ref",
    "unable to resolve commit",
    "path not found",
    "dry-run failed (Invalid)",
];

/// Why a revision is not ready.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Problem {
    pub(super) id: Id,
    pub(super) message: String,
    pub(super) kind: ProblemKind,
}

/// From the most to the least telling.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ProblemKind {
    /// Only another commit or another configuration helps.
    Final,
    Failing,
    Working,
    /// It waits for another object.
    Queued,
}

#[derive(Debug, Default)]
pub(super) struct Assessment {
    /// The objects whose turn it is to be asked for a reconciliation.
    pub(super) requests: BTreeSet<Id>,
    /// The most telling comes first. The revision is ready without any.
    pub(super) problems: Vec<Problem>,
}

/// Returns the Kustomizations and HelmReleases that fail. An apply does not wait for those that
/// failed before it, because an app that its team has broken must not block the platform's repair.
pub(super) fn failing(live: &Objects) -> BTreeSet<Id> {
    let fails = |object: &Object| {
        let ready = object.condition("Ready");
        // While a failed object is retried, its readiness is unknown, and it keeps an old revision.
        ready.is_some_and(|ready| ready.status == "False" && ready.reason != "DependencyNotReady")
            || (object.condition("Reconciling"))
                .is_some_and(|condition| condition.reason == "ProgressingWithRetry")
    };
    let mut failing: BTreeSet<Id> = (live.iter())
        .filter(|(id, object)| is_applier(id) && **id != root_id() && fails(object))
        .map(|(id, _)| id.clone())
        .collect();
    // Those that depend on a failing one cannot become ready either.
    loop {
        let is_blocked = |id: &Id, object: &Object| {
            let dependencies = object.spec["dependsOn"].as_array().into_iter().flatten();
            let mut ids = dependencies.filter_map(|dependency| {
                let namespace = dependency["namespace"].as_str().unwrap_or(&id.namespace);
                Some(Id::new(&id.kind, namespace, dependency["name"].as_str()?))
            });
            !failing.contains(id) && ids.any(|dependency| failing.contains(&dependency))
        };
        match live.iter().find(|(id, object)| is_blocked(id, object)) {
            Some((id, _)) => failing.insert(id.clone()),
            None => return failing,
        };
    }
}

fn is_applier(id: &Id) -> bool {
    id.kind == KUSTOMIZATION.name || id.kind == HELM_RELEASE.name
}

/// Looks at the root Kustomization and at all below it, except for the `ignored` objects.
pub(super) fn assess(live: &Objects, token: &str, ignored: &BTreeSet<Id>) -> Assessment {
    let mut assessment = Assessment::default();
    // The apps of a new revision can be in the same commit, so the branch must be fetched too.
    let root_source = live.get(&root_id()).and_then(Object::source);
    let sources = BTreeSet::from_iter(
        root_source
            .into_iter()
            .chain([Id::of_flux(GIT_SOURCE, ROOT)]),
    );
    for source in &sources {
        assessment.check(live, source, Some(token));
    }
    if !assessment.problems.is_empty() {
        return assessment.sorted();
    }
    let mut seen = BTreeSet::new();
    let mut open = vec![root_id()];
    while let Some(id) = open.pop() {
        let is_exempt =
            |object: &Object| object.is_suspended() || object.annotation(WAIT) == Some("disabled");
        if ignored.contains(&id) || live.get(&id).is_some_and(is_exempt) || !seen.insert(id.clone())
        {
            continue;
        }
        // The status of a HelmRelease follows its generation, and an upgrade needs no request.
        if id.kind == HELM_RELEASE.name {
            assessment.check(live, &id, None);
        } else if let Some(done) = assessment.check_kustomization(live, &id, token) {
            open.extend(done.inventory().filter(is_applier));
        }
    }
    assessment.sorted()
}

impl Assessment {
    fn sorted(mut self) -> Self {
        self.problems.sort_by_key(|problem| problem.kind);
        self
    }

    fn add(&mut self, id: &Id, kind: ProblemKind, message: &str) {
        let problem = Problem {
            id: id.clone(),
            message: message.to_owned(),
            kind,
        };
        if !self.problems.contains(&problem) {
            self.problems.push(problem);
        }
    }

    /// Returns the Kustomization if it has applied the current revision of its source.
    fn check_kustomization<'a>(
        &mut self,
        live: &'a Objects,
        id: &Id,
        token: &str,
    ) -> Option<&'a Object> {
        // Sources of other kinds, such as buckets, are not read.
        let source = live.get(id).and_then(Object::source);
        let source = source.filter(|source| {
            live.get(source)
                .is_some_and(|source| !source.is_suspended())
        });
        let artifact = match source {
            Some(source) => self.check(live, &source, None)?.status.artifact.as_ref(),
            None => None,
        };
        let object = self.check(live, id, Some(token))?;
        if artifact.is_some_and(|artifact| artifact.revision != object.status.last_applied_revision)
        {
            self.add(
                id,
                ProblemKind::Working,
                "it has not applied the newest revision yet",
            );
            return None;
        }
        Some(object)
    }

    /// Returns the object if it is ready, and has answered the request with this token.
    fn check<'a>(&mut self, live: &'a Objects, id: &Id, token: Option<&str>) -> Option<&'a Object> {
        let Some(object) = live.get(id) else {
            self.add(id, ProblemKind::Working, "it does not exist yet");
            return None;
        };
        let has_answered =
            token.is_none_or(|token| object.status.last_handled_reconcile_at == token);
        if !has_answered && object.annotation(REQUEST) != token {
            self.requests.insert(id.clone());
        }
        let Some(ready) = object.condition("Ready") else {
            self.add(
                id,
                ProblemKind::Working,
                "its controller has not looked at it yet",
            );
            return None;
        };
        let is_final = object.is("Stalled")
            || token.is_some()
                && (ready.reason == "AuthenticationFailed"
                    // Another Kustomization may still create the values.
                    || ready.reason == "BuildFailed" && !ready.message.contains("substitute from")
                    || FINAL_MESSAGES.iter().any(|part| ready.message.contains(part)));
        let (kind, message) = match (ready.status.as_str(), ready.reason.as_str()) {
            ("True", _) if has_answered => return Some(object),
            ("True", _) => (ProblemKind::Working, "Flux has not reconciled it again yet"),
            (_, "DependencyNotReady") => (ProblemKind::Queued, &*ready.message),
            ("False", _) if has_answered && is_final => (ProblemKind::Final, &*ready.message),
            ("False", _) => (ProblemKind::Failing, &*ready.message),
            _ => (ProblemKind::Working, &*ready.message),
        };
        self.add(id, kind, message);
        None
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    /// Returns an object that has answered the request `handled`.
    fn object(handled: &str, status: &str, reason: &str, more: &Json) -> Object {
        let condition =
            json!({"type": "Ready", "status": status, "reason": reason, "observedGeneration": 1});
        let children = more["children"].as_array().into_iter().flatten();
        let entries: Vec<Json> = children.map(|id| json!({"id": id})).collect();
        let object = json!({
            "metadata": {"generation": 1, "namespace": "flux-system"},
            "spec": {"sourceRef": {"kind": "GitRepository", "name": ROOT}, "dependsOn": more["dependsOn"]},
            "status": {
                "conditions": [condition],
                "lastHandledReconcileAt": handled,
                "artifact": {"revision": "new"},
                "lastAppliedRevision": more["applied"].as_str().unwrap_or("new"),
                "inventory": {"entries": entries},
            },
        });
        serde_json::from_value(object).unwrap()
    }

    fn app_id() -> Id {
        Id::of_flux(KUSTOMIZATION, "app")
    }

    /// Returns a cluster whose source and root have answered the request `now`.
    fn with_app(app: Object) -> Objects {
        let children =
            json!({"children": ["flux-system_app_kustomize.toolkit.fluxcd.io_Kustomization"]});
        let ready = || object("now", "True", "", &children);
        let source = (Id::of_flux(GIT_SOURCE, ROOT), ready());
        [source, (root_id(), ready()), (app_id(), app)].into()
    }

    fn kinds(app: Object) -> Vec<ProblemKind> {
        let problems = assess(&with_app(app), "now", &BTreeSet::new()).problems;
        problems.iter().map(|problem| problem.kind).collect()
    }

    #[test]
    fn a_status_from_before_the_request_decides_nothing() {
        use ProblemKind::{Failing, Final, Working};
        let plain = &Json::Null;
        assert_eq!(kinds(object("now", "True", "", plain)), []);
        assert_eq!(kinds(object("earlier", "True", "", plain)), [Working]);
        assert_eq!(
            kinds(object("now", "True", "", &json!({"applied": "old"}))),
            [Working]
        );
        assert_eq!(
            kinds(object("earlier", "False", "BuildFailed", plain)),
            [Failing]
        );
        assert_eq!(kinds(object("now", "False", "BuildFailed", plain)), [Final]);
    }

    #[test]
    fn asks_an_object_only_after_those_above_it() {
        let mut live = with_app(object("earlier", "True", "", &Json::Null));
        let requests =
            |live: &Objects| Vec::from_iter(assess(live, "now", &BTreeSet::new()).requests);
        assert_eq!(requests(&live), [app_id()]);
        live.insert(root_id(), object("earlier", "True", "", &Json::Null));
        assert_eq!(requests(&live), [root_id()]);
    }

    #[test]
    fn does_not_wait_for_what_failed_before_or_depends_on_that() {
        let mut live = with_app(object("earlier", "False", "HealthCheckFailed", &Json::Null));
        let dependent = json!({"dependsOn": [{"name": "app"}]});
        let jobs = Id::of_flux(KUSTOMIZATION, "jobs");
        live.insert(jobs.clone(), object("earlier", "True", "", &dependent));
        assert_eq!(failing(&live), [app_id(), jobs].into());
        assert_eq!(assess(&live, "now", &failing(&live)).problems, []);
    }
}
