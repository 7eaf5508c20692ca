//! Checks that the API server rejects invalid objects, and only these.

use serde_json::{Value, json};

use super::cluster::{self, Cluster};
use super::definitions::Definitions;
use super::dry_run::{DryRun, Rejection, name};
use super::pod_templates;
use super::server::ApiServer;

/// An object, and a part of the error message for it.
type Expected = (&'static str, &'static str);

#[test]
#[ignore = "needs kustomize, charts, schemas, etcd, kube-apiserver, kubectl"]
fn rejects_invalid_objects() {
    let clusters = cluster::all();
    let definitions = Definitions::used_by(&clusters);
    let mut cluster = Cluster::named("prod-nyc1", &clusters).clone();
    let server = ApiServer::start(&cluster.pod_security(), &definitions);

    cluster.set(
        "HelmRelease kube-system/cilium",
        "/spec/intervall",
        json!("5m"),
    );
    cluster.set(
        "HelmRelease cert-manager/cert-manager",
        "/spec/chart",
        json!({"spec": {"chart": "a", "sourceRef": {"kind": "HelmRepository", "name": "a"}}}),
    );
    cluster.set(
        "Kustomization flux-system/apps",
        "/spec/sourceRef/kind",
        json!("HelmChart"),
    );
    cluster.set(
        "Deployment kubelet-serving-cert-approver/kubelet-serving-cert-approver",
        "/spec/replica",
        json!(1),
    );
    cluster.set(
        "Deployment kubelet-serving-cert-approver/kubelet-serving-cert-approver",
        "/spec/template/spec/serviceAccountName",
        json!("aprover"),
    );
    cluster.set(
        "Deployment inferadb/inferadb-engine",
        "/spec/template/spec/containers/0/securityContext/allowPrivilegeEscalation",
        json!(true),
    );
    cluster.set(
        "Service inferadb/region-gate",
        "/spec/ports/0/port",
        json!(70000),
    );
    cluster.set(
        "PodDisruptionBudget inferadb/inferadb-engine",
        "/metadata/namespace",
        json!("inferdb"),
    );
    cluster
        .objects
        .push(json!({"apiVersion": "example.com/v1", "kind": "Unheard", "metadata": {"name": "of", "namespace": "default"}}));
    cluster.objects.push(pod(
        "default",
        &json!({"allowPrivilegeEscalation": true}),
        None,
    ));
    cluster
        .objects
        .push(pod("inferadb", &restricted(), Some("urgent")));

    expect(
        &rejected(&server, &cluster.objects),
        &[
            (
                "HelmRelease kube-system/cilium",
                "field not declared in schema",
            ),
            (
                "HelmRelease cert-manager/cert-manager",
                "either chart or chartRef must be set",
            ),
            (
                "Kustomization flux-system/apps",
                "Unsupported value: \"HelmChart\"",
            ),
            (
                "Deployment kubelet-serving-cert-approver/kubelet-serving-cert-approver",
                "field not declared in schema",
            ),
            (
                "Service inferadb/region-gate",
                "must be between 1 and 65535",
            ),
            (
                "PodDisruptionBudget inferdb/inferadb-engine",
                "namespaces \"inferdb\" not found",
            ),
            (
                "Unheard default/of",
                "unknown kind Unheard in example.com/v1",
            ),
            (
                "Pod default/one",
                "violates PodSecurity \"restricted:latest\"",
            ),
            ("Pod inferadb/one", "no PriorityClass with name urgent"),
            (
                "Pod kubelet-serving-cert-approver/kubelet-serving-cert-approver-",
                "serviceaccount \"aprover\" not found",
            ),
            (
                "Pod inferadb/inferadb-engine-",
                "violates PodSecurity \"restricted:latest\"",
            ),
            (
                "Pod default/one-",
                "violates PodSecurity \"restricted:latest\"",
            ),
            ("Pod inferadb/one-", "no PriorityClass with name urgent"),
        ],
    );
}

#[test]
#[ignore = "needs kustomize, charts, etcd, kube-apiserver, kubectl"]
fn applies_the_pod_security_level_of_talos() {
    let clusters = cluster::all();
    let cluster = Cluster::named("dev-local", &clusters);
    let server = ApiServer::start(&cluster.pod_security(), &Definitions::none());
    let privileged = json!({"privileged": true});
    let pods = [
        pod("default", &json!({"allowPrivilegeEscalation": true}), None),
        pod("flux-system", &privileged, None),
        pod("kube-system", &privileged, Some("system-node-critical")),
    ];
    let rejections = DryRun::prepare(&server.api, &cluster.objects).create(&pods);
    expect(
        &messages(rejections),
        &[(
            "Pod flux-system/one",
            "violates PodSecurity \"baseline:latest\"",
        )],
    );
}

/// The API server accepts a template that violates Pod Security, so each kind of template needs a
/// pod.
#[test]
#[ignore = "needs kustomize, charts, etcd, kube-apiserver, kubectl"]
fn creates_a_pod_for_each_kind_of_template() {
    let clusters = cluster::all();
    let cluster = Cluster::named("staging-nyc1", &clusters);
    let server = ApiServer::start(&cluster.pod_security(), &Definitions::none());
    let dry_run = DryRun::prepare(&server.api, &cluster.objects);
    let labels = json!({"app": "one"});
    let mut spec = pod("inferadb", &json!({"privileged": true}), None)["spec"].take();
    let template = |spec: &Value| json!({"metadata": {"labels": labels}, "spec": spec});
    let running = json!({"selector": {"matchLabels": labels}, "template": template(&spec)});
    let mut stateful = running.clone();
    stateful["serviceName"] = "one".into();
    stateful["volumeClaimTemplates"] = json!([{"metadata": {"name": "data"}, "spec": {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}},
    }}]);
    stateful["template"]["spec"]["containers"][0]["volumeMounts"] =
        json!([{"name": "data", "mountPath": "/data"}]);
    spec["restartPolicy"] = "Never".into();
    let finite = json!({"template": template(&spec)});
    let objects = [
        ("apps/v1", "Deployment", running.clone()),
        ("apps/v1", "DaemonSet", running.clone()),
        ("apps/v1", "ReplicaSet", running),
        ("apps/v1", "StatefulSet", stateful),
        ("batch/v1", "Job", finite.clone()),
        (
            "batch/v1",
            "CronJob",
            json!({"schedule": "@daily", "jobTemplate": {"spec": finite}}),
        ),
    ]
    .map(|(version, kind, spec)| {
        let metadata = json!({"name": kind.to_lowercase(), "namespace": "inferadb"});
        json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
    });
    expect(&messages(dry_run.apply(&objects)), &[]);
    let violates = "violates PodSecurity \"restricted:latest\"";
    expect(
        &messages(
            dry_run.create(
                &objects
                    .iter()
                    .filter_map(pod_templates::pod)
                    .collect::<Vec<_>>(),
            ),
        ),
        &[
            ("Pod inferadb/deployment-", violates),
            ("Pod inferadb/daemonset-", violates),
            ("Pod inferadb/replicaset-", violates),
            ("Pod inferadb/statefulset-", violates),
            ("Pod inferadb/job-", violates),
            ("Pod inferadb/cronjob-", violates),
        ],
    );
    // The pods are valid where privileged pods are allowed.
    let privileged = objects
        .iter()
        .filter_map(pod_templates::pod)
        .map(|mut pod| {
            pod["metadata"]["namespace"] = "kube-system".into();
            pod
        });
    expect(
        &messages(dry_run.create(&privileged.collect::<Vec<_>>())),
        &[],
    );
}

fn messages(rejections: Vec<Rejection>) -> Vec<(String, String)> {
    rejections
        .into_iter()
        .map(|rejection| (rejection.object, rejection.message))
        .collect()
}

fn rejected(server: &ApiServer, objects: &[Value]) -> Vec<(String, String)> {
    let dry_run = DryRun::prepare(&server.api, objects);
    let pods: Vec<_> = objects.iter().filter_map(pod_templates::pod).collect();
    messages([dry_run.apply(objects), dry_run.create(&pods)].concat())
}

fn expect(rejected: &[(String, String)], expected: &[Expected]) {
    for (object, expected) in expected {
        let message = rejected
            .iter()
            .find(|(rejected, _)| rejected == object)
            .map(|(_, message)| message);
        let message =
            message.unwrap_or_else(|| panic!("{object} is accepted; rejected: {rejected:#?}"));
        assert!(
            message.contains(expected),
            "{object} is rejected, but without {expected:?}: {message}"
        );
    }
    let valid: Vec<_> = rejected
        .iter()
        .filter(|(object, _)| !expected.iter().any(|(name, _)| name == object))
        .collect();
    assert!(valid.is_empty(), "rejected valid objects: {valid:#?}");
}

impl Cluster {
    /// Sets a field of an object.
    fn set(&mut self, object: &str, pointer: &str, value: Value) {
        let object = self
            .objects
            .iter_mut()
            .find(|one| name(one) == object)
            .unwrap_or_else(|| panic!("no {object}"));
        let (parent, field) = pointer.rsplit_once('/').unwrap();
        object
            .pointer_mut(parent)
            .unwrap_or_else(|| panic!("no {parent}"))[field] = value;
    }
}

fn pod(namespace: &str, security_context: &Value, priority_class: Option<&str>) -> Value {
    let mut pod = json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "one", "namespace": namespace},
        "spec": {"containers": [{"name": "one", "image": "example.com/one:v1", "securityContext": security_context}]},
    });
    if let Some(class) = priority_class {
        pod["spec"]["priorityClassName"] = class.into();
    }
    pod
}

fn restricted() -> Value {
    json!({
        "allowPrivilegeEscalation": false, "runAsNonRoot": true,
        "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"},
    })
}
