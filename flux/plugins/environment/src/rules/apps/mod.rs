//! Rule `app`. It says why the manifests of one of the user's apps would not run, or get no
//! requests. What the platform demands is read from the cluster's own objects.

mod operators;
mod pods;
mod policies;
mod postgres;
mod quota;
mod scheduling;
mod traffic;
mod workloads;

use inferadb_fleet::checks::{Checker, Subject, Violation};
use inferadb_fleet::kubernetes::object::Object;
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
            obstacles.extend(postgres::obstacles(&app));
            obstacles.extend(traffic::obstacles(&app));
            obstacles.extend(scheduling::obstacles(&app));
            obstacles.extend(quota::obstacles(&app));
            obstacles.extend(workloads::obstacles(&app));
            obstacles.extend(operators::obstacles(&app));
            for release in app.unrendered_releases() {
                let reason = "its chart is not rendered, so its pods and routes are not checked. Add \
                              `--releases auto --download`";
                checker.not_checked("app", cluster, release.object, reason);
            }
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

    /// Returns the objects of its manifests, and of its rendered charts.
    fn objects(&self) -> impl Iterator<Item = Subject<'c>> + use<'c, 'a> {
        let (layer, subjects) = (self.layer.object, self.cluster.iter().copied());
        let own = subjects.clone().filter(move |it| it.applied_by() == layer);
        let releases: Vec<&Object> = own
            .clone()
            .map(|it| it.object)
            .filter(|it| it.kind() == "HelmRelease")
            .collect();
        own.chain(subjects.filter(move |it| releases.contains(&it.applied_by())))
    }

    /// Returns its objects with pods, each with their template and the start of its fields' paths.
    fn workloads(
        &self,
    ) -> impl Iterator<Item = (Subject<'c>, &'c Json, &'static str)> + use<'c, 'a> {
        let name = self.name;
        let objects = self
            .objects()
            .filter(move |it| it.object.namespace() == name);
        objects.filter_map(|it| {
            pod_template(&it.object.0).map(|(template, start)| (it, template, start))
        })
    }

    fn unrendered_releases(&self) -> impl Iterator<Item = Subject<'c>> + use<'c, 'a> {
        let cluster = self.cluster;
        let releases = self
            .objects()
            .filter(|it| it.object.kind() == "HelmRelease");
        releases.filter(move |release| cluster.iter().all(|it| it.applied_by() != release.object))
    }

    /// Returns whether it lacks `cluster_admin`.
    fn is_tenant(&self) -> bool {
        self.layer.object.0["spec"]["serviceAccountName"].is_string()
    }

    fn cluster_objects(&self) -> Vec<&'c Object> {
        self.cluster.iter().map(|subject| subject.object).collect()
    }

    /// Returns the objects of a kind in its namespace, also those that it does not apply itself.
    fn in_namespace(&self, kind: &'static str) -> impl Iterator<Item = Subject<'c>> + use<'c, 'a> {
        let name = self.name;
        let subjects = self.cluster.iter().copied();
        subjects.filter(move |it| it.object.0["kind"] == kind && it.object.namespace() == name)
    }

    /// Returns the `spec` of the autoscaler of a workload, or of the copy that Flagger runs.
    fn autoscaler_of(&self, name: &str) -> Option<&'c Json> {
        let autoscalers = self.in_namespace("HorizontalPodAutoscaler");
        autoscalers.map(|it| &it.object.0["spec"]).find(|it| {
            let target = it["scaleTargetRef"]["name"].as_str().unwrap_or_default();
            target == name || target.strip_suffix("-primary") == Some(name)
        })
    }

    /// Returns an object of the platform.
    fn platform(&self, kind: &str, name: &str) -> Option<&'c Json> {
        let mut objects = self.cluster.iter().map(|subject| subject.object);
        let found = objects.find(|object| object.0["kind"] == kind && object.name() == name);
        found.map(|object| &object.0)
    }

    fn forbidden_kinds(&self) -> Vec<Obstacle<'c>> {
        let role = self.platform("ClusterRole", "app-deployer");
        let role = role.filter(|_| self.is_tenant());
        let obstacle = |subject: Subject<'c>| {
            let (group, kind) = (subject.object.group(), subject.object.kind());
            let needed = match group {
                "flagger.app" => Some(("flagger", "canaries")),
                "monitoring.coreos.com" => Some(("kube-prometheus-stack", "monitoring")),
                "barmancloud.cnpg.io" | "postgresql.cnpg.io" if self.is_tenant() => {
                    Some(("cloudnative-pg", "postgres"))
                }
                _ => None,
            };
            let missing =
                needed.filter(|(release, _)| self.platform("HelmRelease", release).is_none());
            let message = if let Some((_, component)) = missing {
                format!("the cluster has no kind {kind}. Add `{component}` to `components`.")
            } else if (group, kind) == ("networking.k8s.io", "Ingress") {
                "nothing serves an Ingress. Turn it off, and attach an HTTPRoute to the gateway."
                    .to_owned()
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

pub(super) fn items(list: &Json) -> impl Iterator<Item = &Json> {
    list.as_array().into_iter().flatten()
}

fn containers(pod: &Json) -> impl Iterator<Item = &Json> {
    items(&pod["initContainers"]).chain(items(&pod["containers"]))
}

/// Returns the template of a workload's pods, and the start of the paths of its fields.
pub(super) fn pod_template(object: &Json) -> Option<(&Json, &'static str)> {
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
