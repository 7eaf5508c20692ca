//! Rendered Helm releases in `build`, `validate` and `diff`.

pub(crate) mod capabilities;
mod chart_values;
mod charts;
mod diff;
mod objects;
mod secrets;

use crate::repo::{APPS as ROOT, Ran, Repo, kustomization, release};
use serde_json::Value;

const CHART: &str = "apiVersion: v2\nname: web\nversion: 1.2.3\n";

const TEMPLATE: &str = r#"apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {helm.sh/chart: "{{ .Chart.Name }}-{{ .Chart.Version }}"}
data:
  values: {{ omit .Values "global" | toJson | quote }}
  where: "{{ .Release.Namespace }}"
  number: "{{ .Values.number }}"
  install: "{{ .Release.IsInstall }}"
"#;

const ROLE: &str = "apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: web}
";

const HOOKS: &str = r#"apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations: {helm.sh/hook: pre-install}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: "a:1"}]}}}
---
apiVersion: v1
kind: Pod
metadata:
  name: check
  annotations: {helm.sh/hook: test}
spec: {containers: [{name: a, image: "a:1"}]}
"#;

const CRD: &str = "apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.example.com}
spec:
  group: example.com
  scope: Cluster
  names: {kind: Thing, plural: things}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
";

/// A release of a chart in a Helm repository.
const FROM_HELM_REPOSITORY: &str = "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: team}
spec:
  interval: 1h
  chart: {spec: {chart: web, version: 1.2.3, sourceRef: {kind: HelmRepository, name: charts}}}
";

fn repo(more: &str) -> Repo {
    Repo::new(&[
        ("clusters/one/apps.yaml", ROOT),
        ("apps/web.yaml", &release(more)),
        ("charts/web/Chart.yaml", CHART),
        ("charts/web/values.yaml", "replicas: 1\nimage: {tag: v1}\n"),
        ("charts/web/templates/a.yaml", TEMPLATE),
    ])
}

fn run(repo: &Repo, helm: &str, arguments: &[&str]) -> Ran {
    repo.run(&[arguments, &["--helm", helm]].concat())
}

/// Builds the repository and returns its release.
fn built(repo: &Repo, helm: &str, arguments: &[&str]) -> Value {
    let ran = run(
        repo,
        helm,
        &[&["build", "--output", "json"], arguments].concat(),
    );
    let built: Value = serde_json::from_str(&ran.out)
        .unwrap_or_else(|error| panic!("{error}: {}{}", ran.out, ran.err));
    kustomization(&built, "one", "apps")["releases"][0].clone()
}

fn values(release: &Value) -> Value {
    let map = release["objects"]
        .as_array()
        .unwrap_or_else(|| panic!("{release:#}"))
        .iter()
        .find(|one| one["kind"] == "ConfigMap");
    serde_json::from_str(map.unwrap()["data"]["values"].as_str().unwrap()).unwrap()
}

fn kinds(release: &Value) -> Vec<String> {
    let objects = release["objects"]
        .as_array()
        .unwrap_or_else(|| panic!("{release:#}"));
    objects
        .iter()
        .map(|one| {
            format!(
                "{}/{}",
                one["kind"].as_str().unwrap(),
                one["metadata"]["name"].as_str().unwrap()
            )
        })
        .collect()
}
