//! Rule `app`. It says why the manifests of one of the user's apps would not run, or get no
//! requests. What the platform demands is read from the cluster's own objects.

mod pods;
mod policies;
mod traffic;

use inferadb_fleet::checks::{Checker, Subject, Violation};
use inferadb_go_compat::field_path::parse_path;
use serde_json::Value as Json;

use crate::names::ABSENT_IN;

/// A field of an object, and what is wrong with it.
type Obstacle<'c> = (Subject<'c>, String, String);

/// An app in one cluster.
struct App<'c, 'a> {
    name: &'c str,
    /// The Kustomization `app-NAME`.
    layer: Subject<'c>,
    /// All objects of the cluster.
    cluster: &'a [Subject<'c>],
}

pub(super) fn find_obstacles<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut obstacles = Vec::new();
    for cluster in checker.clusters() {
        let subjects = checker
            .subjects()
            .filter(|it| it.cluster.name == cluster.name);
        let subjects: Vec<Subject<'c>> = subjects.collect();
        let built = subjects
            .iter()
            .filter(|it| !cluster.fails_to_build(it.object));
        for app in built.filter_map(|it| App::of(*it, &subjects)) {
            obstacles.extend(app.forbidden_kinds());
            obstacles.extend(pods::obstacles(&app));
            obstacles.extend(policies::obstacles(&app));
            obstacles.extend(traffic::obstacles(&app));
        }
    }
    let violation = |(subject, path, message): Obstacle<'c>| {
        checker.violation(subject, &parse_path(&path), message)
    };
    obstacles.into_iter().map(violation).collect()
}

impl<'c, 'a> App<'c, 'a> {
    fn of(layer: Subject<'c>, cluster: &'a [Subject<'c>]) -> Option<Self> {
        let object = layer.object;
        let name = object.name().strip_prefix("app-")?;
        let is_app = object.is("kustomize.toolkit.fluxcd.io", "Kustomization")
            && object.0["spec"]["dependsOn"][0]["name"] == format!("platform-{name}");
        // The active region has the objects that a standby leaves out.
        let is_absent = items(&object.0["spec"]["patches"])
            .any(|it| it["target"]["annotationSelector"] == format!("{ABSENT_IN}standby"));
        (is_app && !is_absent).then_some(Self {
            name,
            layer,
            cluster,
        })
    }

    /// Returns the objects of its manifests.
    fn objects(&self) -> impl Iterator<Item = Subject<'c>> + use<'c, 'a> {
        let layer = self.layer.object;
        let subjects = self.cluster.iter().copied();
        subjects.filter(move |subject| subject.applied_by() == layer)
    }

    /// Returns the objects of a kind in its namespace, also those that it does not apply itself.
    fn in_namespace(&self, kind: &'static str) -> impl Iterator<Item = Subject<'c>> + use<'c, 'a> {
        let name = self.name;
        let subjects = self.cluster.iter().copied();
        subjects.filter(move |it| it.object.0["kind"] == kind && it.object.namespace() == name)
    }

    /// Returns an object of the platform.
    fn platform(&self, kind: &str, name: &str) -> Option<&'c Json> {
        let mut objects = self.cluster.iter().map(|subject| subject.object);
        let found = objects.find(|object| object.0["kind"] == kind && object.name() == name);
        found.map(|object| &object.0)
    }

    fn forbidden_kinds(&self) -> Vec<Obstacle<'c>> {
        let role = self.platform("ClusterRole", "app-deployer");
        let is_limited = self.layer.object.0["spec"]["serviceAccountName"].is_string();
        let role = role.filter(|_| is_limited);
        let obstacle = |subject: Subject<'c>| {
            let (group, kind) = (subject.object.group(), subject.object.kind());
            let needed = match group {
                "flagger.app" => Some(("flagger", "canaries")),
                "monitoring.coreos.com" => Some(("kube-prometheus-stack", "monitoring")),
                _ => None,
            };
            let missing =
                needed.filter(|(release, _)| self.platform("HelmRelease", release).is_none());
            let message = if let Some((_, component)) = missing {
                format!("the cluster has no kind {kind}. Add `{component}` to `components`.")
            } else if role.is_some_and(|role| !allows(role, group, kind)) {
                format!(
                    "an app may not deploy a {kind}, with which it could affect other apps. If you \
                     trust it, set `apps.{}.cluster_admin`.",
                    self.name
                )
            } else {
                return None;
            };
            Some((subject, "kind".to_owned(), message))
        };
        self.objects().filter_map(obstacle).collect()
    }
}

fn allows(role: &Json, group: &str, kind: &str) -> bool {
    let singular = kind.to_lowercase();
    let resource = match singular.strip_suffix('y') {
        Some(stem) => format!("{stem}ies"),
        None => format!("{singular}s"),
    };
    items(&role["rules"]).any(|rule| {
        items(&rule["apiGroups"]).any(|it| it == group)
            && items(&rule["resources"]).any(|it| *it == resource)
    })
}

fn items(list: &Json) -> impl Iterator<Item = &Json> {
    list.as_array().into_iter().flatten()
}

/// Returns the template of a workload's pods, and the start of the paths of its fields.
fn pod_template(object: &Json) -> Option<(&Json, &'static str)> {
    let templates = [
        (&object["spec"]["template"], "spec.template."),
        (
            &object["spec"]["jobTemplate"]["spec"]["template"],
            "spec.jobTemplate.spec.template.",
        ),
        (object, ""),
    ];
    templates
        .into_iter()
        .find(|(template, _)| template["spec"]["containers"].is_array())
}
