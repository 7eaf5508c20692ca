//! Rule `app`. It says why the manifests of one of the user's apps would not run, or get no
//! requests. What the platform demands is read from the cluster's own objects.

mod follower;
mod operators;
mod pods;
mod policies;
mod postgres;
mod quota;
mod scheduling;
mod traffic;
mod workloads;

use std::collections::HashMap;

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
    index: &'a Index<'c>,
}

/// The objects of a cluster, so that the time for an app does not grow with the number of apps.
#[derive(Default)]
struct Index<'c> {
    /// By the kind, the namespace and the name of what applies them.
    by_applier: HashMap<[&'c str; 3], Vec<Subject<'c>>>,
    by_namespace: HashMap<&'c str, Vec<Subject<'c>>>,
    cluster_wide: Vec<&'c Object>,
    /// The first with each kind and name.
    by_name: HashMap<[&'c str; 2], &'c Object>,
}

impl<'c> Index<'c> {
    fn new(subjects: &[Subject<'c>]) -> Self {
        let mut index = Self::default();
        for subject in subjects {
            let object = subject.object;
            let applied = index.by_applier.entry(key_of(subject.applied_by()));
            applied.or_default().push(*subject);
            let neighbors = index.by_namespace.entry(object.namespace());
            neighbors.or_default().push(*subject);
            if object.namespace().is_empty() || object.kind().contains("Clusterwide") {
                index.cluster_wide.push(object);
            }
            let name = [object.kind(), object.name()];
            index.by_name.entry(name).or_insert(object);
        }
        index
    }

    fn applied_by(&self, applier: &'c Object) -> &[Subject<'c>] {
        (self.by_applier.get(&key_of(applier))).map_or(&[], Vec::as_slice)
    }
}

fn key_of(object: &Object) -> [&str; 3] {
    [object.kind(), object.namespace(), object.name()]
}

pub(super) fn find_obstacles<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut obstacles = Vec::new();
    for cluster in checker.clusters() {
        let subjects = checker
            .subjects()
            .filter(|it| it.cluster.name == cluster.name);
        let subjects: Vec<Subject<'c>> = subjects.collect();
        let index = Index::new(&subjects);
        let apps = (subjects.iter()).filter_map(|layer| App::of(*layer, &subjects, &index));
        for app in apps.filter(|app| !cluster.fails_to_build(app.layer.object)) {
            obstacles.extend(app.forbidden_kinds());
            obstacles.extend(follower::obstacle(&app));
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
    fn of(layer: Subject<'c>, cluster: &'a [Subject<'c>], index: &'a Index<'c>) -> Option<Self> {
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
            index,
        })
    }

    /// Returns the objects of its manifests, and of its rendered charts.
    fn objects(&self) -> impl Iterator<Item = Subject<'c>> + use<'c, 'a> {
        let index = self.index;
        let own = index.applied_by(self.layer.object).iter().copied();
        let releases = own.clone().filter(|it| it.object.kind() == "HelmRelease");
        own.chain(
            releases.flat_map(move |release| index.applied_by(release.object).iter().copied()),
        )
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
        let index = self.index;
        let releases = self
            .objects()
            .filter(|it| it.object.kind() == "HelmRelease");
        releases.filter(move |release| index.applied_by(release.object).is_empty())
    }

    /// Returns whether it lacks `cluster_admin`.
    fn is_tenant(&self) -> bool {
        self.layer.object.0["spec"]["serviceAccountName"].is_string()
    }

    /// Returns the objects that decide which connections its pods may have.
    fn cluster_objects(&self) -> Vec<&'c Object> {
        let own = self.index.by_namespace.get(self.name).into_iter().flatten();
        let own = own.map(|subject| subject.object);
        own.chain(self.index.cluster_wide.iter().copied()).collect()
    }

    /// Returns the objects of a kind in its namespace, also those that it does not apply itself.
    fn in_namespace(&self, kind: &'static str) -> impl Iterator<Item = Subject<'c>> + use<'c, 'a> {
        let subjects = self.index.by_namespace.get(self.name).into_iter().flatten();
        subjects.copied().filter(move |it| it.object.kind() == kind)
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
        let found = self.index.by_name.get(&[kind, name]);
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
