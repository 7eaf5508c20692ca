//! The rule `api-server`, without any schema. `live::server_side::mutations` compares it with a
//! real server.

use serde_json::{Value, json};

use crate::repo::{APPS, Repo, helm, release};

/// Returns a Deployment with more fields in its container.
fn deployment(container: &str) -> String {
    format!(
        "apiVersion: apps/v1
kind: Deployment
metadata: {{name: web, namespace: default}}
spec:
  selector: {{matchLabels: {{app: web}}}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec:
      containers:
        - name: web
          image: web:1
          {container}
"
    )
}

fn object(kind: &str, metadata: &str, more: &str) -> String {
    let (api_version, kind) = kind.split_once(' ').unwrap();
    format!(
        "apiVersion: {api_version}\nkind: {kind}\nmetadata: {{namespace: default, {metadata}}}\n{more}\n"
    )
}

fn cron_job(schedule: &str) -> String {
    let pod = "{restartPolicy: Never, containers: [{name: a, image: 'a:1'}]}";
    let spec = format!(
        "spec:\n  jobTemplate: {{spec: {{template: {{spec: {pod}}}}}}}\n  schedule: '{schedule}'"
    );
    object("batch/v1 CronJob", "name: a", &spec)
}

fn report(repo: &Repo, options: &[&str]) -> Value {
    let ran = repo.run(&[&["validate", "--output=json"], options].concat());
    serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{}", ran.err))
}

/// Returns a repository with a cluster for each manifest, which has the number as its name.
fn clusters(manifests: impl IntoIterator<Item = String>) -> Repo {
    let repo = Repo::new(&[]);
    for (index, manifest) in manifests.into_iter().enumerate() {
        repo.write(&format!("clusters/{index}/a.yaml"), &manifest);
    }
    repo
}

#[test]
#[ignore = "needs kustomize"]
fn reports_each_mistake_once_at_its_line() {
    let mistakes = [
        (
            object("v1 ConfigMap", "name: Shop_Settings", ""),
            3,
            "`metadata.name`: must be at most 253",
        ),
        (
            object("example.com/v1 Widget", "name: Shop", ""),
            3,
            "`metadata.name`: must be at most 253",
        ),
        (
            object(
                "v1 ConfigMap",
                "name: a, labels: {version: 1.2.3+build}",
                "",
            ),
            3,
            "`metadata.labels.version`: must be",
        ),
        (
            object(
                "v1 ConfigMap",
                "name: a, annotations: {'example.com/owner\"': a}",
                "",
            ),
            3,
            "the key must be",
        ),
        (
            object("v1 Secret", "name: a", "data: {a: not base64!}"),
            4,
            "`data.a`: must be encoded with base64.",
        ),
        (
            object("v1 Secret", "name: a", "type: kubernetes.io/tls"),
            4,
            "requires the key `tls.crt`.",
        ),
        (
            deployment("resources: {limits: {memory: 512MB}}"),
            12,
            "memory`: must be a quantity",
        ),
        (
            deployment("imagePullPolicy: always"),
            12,
            "must be `Always`, `IfNotPresent` or `Never`.",
        ),
        (
            deployment("env: [{name: A, value: a}, {name: A, value: b}]"),
            12,
            "env.1.name`: duplicate item.",
        ),
        (
            deployment("volumeMounts: [{name: data, mountPath: /data}]"),
            12,
            "must be the name of a volume of the pod.",
        ),
        (
            deployment("resources: {requests: {memory: 2Gi}, limits: {memory: 2G}}"),
            12,
            "must be at most its limit.",
        ),
        (
            deployment("ports: [{name: prometheus-metrics, containerPort: 80}]"),
            12,
            "at most 15 lower-case letters",
        ),
        (
            deployment("").replacen("app: web", "app: shop", 1),
            5,
            "`spec.selector`: must select the labels",
        ),
        (
            cron_job("0 25 * * *"),
            6,
            "`spec.schedule`: has an invalid hour.",
        ),
        (cron_job("0 0 * * 7"), 6, "from 0 to 6."),
        (cron_job("CRON_TZ=UTC 0 0 * * *"), 6, "Use `timeZone`."),
    ];
    let report = report(
        &clusters(mistakes.iter().map(|(manifest, ..)| manifest.clone())),
        &[],
    );
    for (index, (manifest, line, message)) in mistakes.iter().enumerate() {
        let findings = report["findings"].as_array().unwrap().iter();
        let findings: Vec<&Value> = findings
            .filter(|one| one["file"] == format!("clusters/{index}/a.yaml"))
            .collect();
        let is_expected = |one: &Value| {
            one["rule"] == "api-server"
                && one["line"] == *line
                && one["message"].as_str().unwrap().contains(message)
        };
        assert!(
            matches!(findings[..], [one] if is_expected(one)),
            "{manifest}{findings:#?}"
        );
    }
    assert!(!report.to_string().contains("not base64!"));
}

#[test]
#[ignore = "needs kustomize"]
fn accepts_what_only_looks_wrong() {
    let repo = clusters([
        deployment(
            "resources: {requests: {cpu: 0.7, memory: 1536Mi}, limits: {cpu: 700m, memory: 1.5Gi}}",
        ),
        deployment("ports: [{containerPort: 53}, {containerPort: 53, protocol: UDP}]"),
        deployment("imagePullPolicy: ''"),
        object("v1 Secret", "name: a", "data:\n  a: |\n    YWJj\n    ZGVm"),
        object(
            "rbac.authorization.k8s.io/v1 Role",
            "name: 'system:Reader'",
            "",
        ),
        object(
            "apps/v1 Deployment",
            "name: coredns, annotations: {kustomize.toolkit.fluxcd.io/ssa: merge}",
            "spec: {template: {spec: {containers: [{name: coredns, args: [-quiet]}]}}}",
        ),
        object(
            "v1 Service",
            "name: a, annotations: {kustomize.toolkit.fluxcd.io/ssa: Ignore}",
            "",
        ),
        object("user.openshift.io/v1 Group", "name: Cluster Admins", ""),
        cron_job("@every 90m"),
        cron_job("*/5 1,13 ? JAN-jun Sun"),
    ]);
    assert_eq!(report(&repo, &[])["findings"], json!([]));
}

#[test]
#[ignore = "needs kustomize"]
fn does_not_judge_values_that_only_the_cluster_knows() {
    let apps =
        format!("{APPS}  postBuild: {{substituteFrom: [{{kind: Secret, name: unknown}}]}}\n");
    let repo = Repo::new(&[("clusters/one/apps.yaml", &apps)]);
    let manifests = [
        deployment("resources: {limits: {memory: '${MEMORY}'}}"),
        deployment("env: [{name: '${A}'}, {name: '${B}'}]"),
        deployment("").replace("{matchLabels: {app: web}}", "${SELECTOR}"),
        deployment("").replace("{labels: {app: web}}", "{labels: {app: '${APP}'}}"),
    ];
    for (index, manifest) in manifests.iter().enumerate() {
        let manifest = manifest.replace("{name: web,", &format!("{{name: web-{index},"));
        repo.write(&format!("apps/{index}.yaml"), &manifest);
    }
    let report = report(&repo, &[]);
    assert_eq!(report["findings"], json!([]));
    for index in 0..manifests.len() {
        let is_listed = |one: &Value| {
            one["rule"] == "api-server"
                && one["object"] == format!("Deployment.apps default/web-{index}")
        };
        assert!(
            report["notChecked"]
                .as_array()
                .unwrap()
                .iter()
                .any(is_listed),
            "{index}: {report:#}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn follows_the_version_of_kubernetes() {
    let spec = "spec: {egress: [{to: [{ipBlock: {cidr: 10.0.0.1/8}}]}]}";
    let repo = clusters([object(
        "networking.k8s.io/v1 NetworkPolicy",
        "name: a",
        spec,
    )]);
    for (version, expected) in [("1.35", [0, 0]), ("1.36", [1, 0]), ("1.99", [0, 1])] {
        let report = report(&repo, &["--kube-version", version]);
        let counts = ["findings", "warnings"].map(|key| report[key].as_array().unwrap().len());
        assert_eq!(counts, expected, "{version}");
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn duplicates_in_charts_are_strict_findings() {
    let repo = Repo::new(&[
        ("clusters/one/web.yaml", &release("")),
        (
            "charts/web/Chart.yaml",
            "apiVersion: v2\nname: web\nversion: 1.0.0\n",
        ),
        (
            "charts/web/templates/a.yaml",
            &deployment("env: [{name: A}, {name: A}]"),
        ),
    ]);
    let has_finding = |more: &[&str]| {
        let report = report(
            &repo,
            &[&["--releases=always", "--helm", &helm()], more].concat(),
        );
        report["findings"]
            .as_array()
            .unwrap()
            .iter()
            .any(|one| one["rule"] == "api-server")
    };
    assert_eq!(
        [has_finding(&[]), has_finding(&["--strict"])],
        [false, true]
    );
}
