//! Root on a worker has the tokens of its pods. None of them may lead to an admin
//! (docs/architecture-decisions/security.md).

use std::collections::BTreeSet;
use std::process::Command;

use serde_json::Value as Json;
use test_support::versions::KUBERNETES;
use test_support::{charts, program};

use crate::apps::list;
use crate::foundation::chart;
use crate::objects::pod_template;
use crate::tree::{BuiltObject, built_objects, is_full_size};

const CONTROL_PLANE: &str = "node-role.kubernetes.io/control-plane";

const READ: &[&str] = &["get", "list", "watch"];
const WRITE: &[&str] = &["create", "update", "patch"];

/// Permissions in all namespaces that lead to others (Kubernetes' page "Role Based Access Control
/// Good Practices").
const ESCALATIONS: &[(&str, &[&str])] = &[
    ("secrets", READ),
    ("nodes/proxy", READ),
    ("serviceaccounts/token", WRITE),
    ("persistentvolumes", WRITE),
    ("pods", WRITE),
    ("pods/exec", WRITE),
    ("deployments", WRITE),
    ("daemonsets", WRITE),
    ("statefulsets", WRITE),
    ("jobs", WRITE),
    ("clusterroles", WRITE),
    ("clusterrolebindings", WRITE),
    ("mutatingwebhookconfigurations", WRITE),
    ("certificatesigningrequests/approval", WRITE),
];

/// Values of the charts that cannot be rendered here, whose pods have such permissions.
const UNRENDERED: &[(&str, &str)] = &[
    ("aws-ebs-csi-driver", "/controller"),
    ("aws-node-termination-handler", ""),
    ("cluster-autoscaler", ""),
    ("external-secrets", ""),
    ("external-secrets", "/certController"),
    ("fdb-operator", ""),
    ("flux-operator", ""),
    ("kube-prometheus-stack", "/kube-state-metrics"),
    ("kube-prometheus-stack", "/prometheusOperator"),
    ("opencost", "/opencost"),
    ("trivy-operator", ""),
];

pub(crate) fn is_on_control_plane(pod: &Json) -> bool {
    pod["nodeSelector"][CONTROL_PLANE] == ""
        && list(&pod["tolerations"]).any(|toleration| toleration["key"] == CONTROL_PLANE)
}

/// Returns nothing if the chart is not available. Leaves out hooks.
pub(crate) fn render(objects: &[BuiltObject], release: &BuiltObject) -> Vec<Json> {
    let [_, name, version] = chart(objects, release);
    let folder = charts().join(format!("{name}-{version}"));
    if !folder.is_dir() {
        return Vec::new();
    }
    let values = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&values, release.object["spec"]["values"].to_string()).unwrap();
    let output = Command::new(program("helm"))
        .args(["template", "--no-hooks", "--kube-version", KUBERNETES])
        .arg(format!("--namespace={}", release.namespace()))
        .arg(format!("--values={}", values.path().display()))
        .arg(release.name())
        .arg(folder)
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{name}: {errors}");
    let text = String::from_utf8(output.stdout).unwrap();
    let documents = text.split("\n---\n");
    documents
        .filter(|document| !document.contains("\nkind: CustomResourceDefinition"))
        .map(|document| serde_saphyr::from_str(document).unwrap())
        .collect()
}

fn escalates(rule: &Json) -> bool {
    let has =
        |field: &str, value: &str| list(&rule[field]).any(|item| item == value || item == "*");
    let is_built_in = list(&rule["apiGroups"]).any(|group| {
        let group = group.as_str().unwrap();
        !group.contains('.') || group.ends_with(".k8s.io")
    });
    is_built_in
        && ESCALATIONS.iter().any(|(resource, verbs)| {
            has("resources", resource) && verbs.iter().any(|verb| has("verbs", verb))
        })
}

/// Returns the names of the service accounts that have one of [`ESCALATIONS`].
fn privileged_accounts(objects: &[Json]) -> BTreeSet<&str> {
    let of_kind = |kind| objects.iter().filter(move |object| object["kind"] == kind);
    let has_escalation = |role: &Json| list(&role["rules"]).any(escalates);
    let is_privileged = |role: &Json| {
        let aggregates = |part: &Json| {
            list(&role["aggregationRule"]["clusterRoleSelectors"]).any(|selector| {
                let mut labels = selector["matchLabels"].as_object().unwrap().iter();
                labels.all(|(key, value)| part["metadata"]["labels"][key] == *value)
            })
        };
        has_escalation(role)
            || of_kind("ClusterRole").any(|part| aggregates(part) && has_escalation(part))
    };
    let roles = of_kind("ClusterRole").filter(|role| is_privileged(role));
    let mut roles: Vec<_> = roles.map(|role| role["metadata"]["name"].clone()).collect();
    roles.extend(["cluster-admin", "admin", "edit"].map(Json::from));
    of_kind("ClusterRoleBinding")
        .filter(|binding| roles.contains(&binding["roleRef"]["name"]))
        .flat_map(|binding| list(&binding["subjects"]))
        .filter(|subject| subject["kind"] == "ServiceAccount")
        .map(|subject| subject["name"].as_str().unwrap())
        .collect()
}

#[test]
#[ignore = "needs flux-oracle, charts, helm"]
fn pods_that_can_become_admins_run_on_the_control_plane() {
    assert_on_control_plane("prod-nyc1");
    assert_on_control_plane("trial-nyc1");
}

fn assert_on_control_plane(cluster: &str) {
    let objects = || {
        let all = built_objects().iter();
        all.filter(|built| built.cluster == cluster)
    };
    let releases = || objects().filter(|built| built.kind() == "HelmRelease");
    let mut all: Vec<Json> = objects().map(|built| built.object.clone()).collect();
    all.extend(releases().flat_map(|release| render(built_objects(), release)));
    let mut accounts = privileged_accounts(&all);
    for known in [
        "cert-manager",
        "envoy-gateway",
        "kyverno-admission-controller",
    ] {
        assert!(accounts.contains(known), "{accounts:?}");
    }
    // Their own files say why.
    accounts.extend([
        "artifact-copy",
        "cilium-operator",
        "etcd-snapshots",
        "operator",
        "pod-identity-webhook",
    ]);
    let pods = all.iter().filter_map(pod_template).map(|pod| &pod["spec"]);
    let on_workers: Vec<_> = pods
        .filter(|pod| !is_on_control_plane(pod))
        .filter_map(|pod| pod["serviceAccountName"].as_str())
        .filter(|account| accounts.contains(account))
        .collect();
    assert_eq!(on_workers, [""; 0], "{cluster}");

    for (name, path) in UNRENDERED {
        let mut releases = releases();
        let release = releases.find(|release| chart(built_objects(), release)[1] == *name);
        let Some(release) = release else {
            assert!(!is_full_size(cluster), "{cluster} has no {name}");
            continue;
        };
        let values = release.object["spec"]["values"].pointer(path);
        let is_pinned = values.is_some_and(is_on_control_plane);
        assert!(is_pinned, "{cluster}: {name}{path}");
    }

    let flux = objects().find(|built| built.kind() == "FluxInstance");
    let mut patches = list(&flux.unwrap().object["spec"]["kustomize"]["patches"]);
    let of_all =
        patches.find(|patch| patch["target"] == serde_json::json!({ "kind": "Deployment" }));
    let patch: Json = serde_saphyr::from_str(of_all.unwrap()["patch"].as_str().unwrap()).unwrap();
    assert!(is_on_control_plane(&patch["spec"]["template"]["spec"]));
}
