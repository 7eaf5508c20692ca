//! What charts see in `.Capabilities`.

use std::process::Stdio;

use serde_json::{Value, json};
use test_support::{charts, repository};

use super::{CHART, CRD, built, repo, run};
use crate::repo::{Repo, helm, release};

/// Returns a template with a ConfigMap that has the results of some expressions.
fn probe(name: &str, expressions: &[&str]) -> String {
    let results: Vec<String> = expressions
        .iter()
        .map(|one| format!("{{{{ {one} }}}}"))
        .collect();
    format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}}}\ndata: {{seen: \"{}\"}}\n",
        results.join(" ")
    )
}

fn has(apis: &[&str]) -> String {
    let expressions: Vec<String> = apis
        .iter()
        .map(|api| format!(".Capabilities.APIVersions.Has `{api}`"))
        .collect();
    probe(
        "probe",
        &expressions.iter().map(String::as_str).collect::<Vec<_>>(),
    )
}

fn seen(repo: &Repo, options: &[&str]) -> Value {
    let release = built(repo, &helm(), options);
    let objects = release["objects"]
        .as_array()
        .unwrap_or_else(|| panic!("{release:#}"));
    let probe = objects
        .iter()
        .find(|one| one["metadata"]["name"] == "probe");
    probe.unwrap()["data"]["seen"].clone()
}

/// Returns all APIs that a chart sees.
pub(crate) fn all_apis() -> Vec<String> {
    let repo = repo("");
    repo.write(
        "charts/web/templates/b.yaml",
        &probe("probe", &["join ` ` .Capabilities.APIVersions"]),
    );
    seen(&repo, &[])
        .as_str()
        .unwrap()
        .split(' ')
        .map(str::to_owned)
        .collect()
}

#[test]
#[ignore = "needs kustomize, helm"]
fn charts_and_subcharts_see_what_their_kubernetes_serves() {
    let apis = [
        "apiregistration.k8s.io/v1",
        "policy/v1/PodDisruptionBudget",
        "policy/v1beta1",
        "extensions/v1beta1",
        "resource.k8s.io/v1",
    ];
    for folder in ["charts/web", "charts/web/charts/part"] {
        let repo = repo("");
        repo.write(
            "charts/web/charts/part/Chart.yaml",
            &CHART.replace("web", "part"),
        );
        repo.write(&format!("{folder}/templates/b.yaml"), &has(&apis));
        assert_eq!(seen(&repo, &[]), "true true false false true");
        repo.write(
            ".flux-inferadb.yaml",
            "schemas: {kubernetes: {one: '1.24'}}\n",
        );
        assert_eq!(seen(&repo, &[]), "true true true false false");
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn charts_see_the_version_in_each_way() {
    let repo = repo("");
    repo.write(".flux-inferadb.yaml", "schemas: {kubernetes: '1.35'}\n");
    let fields = ["Version", "GitVersion", "Major", "Minor"]
        .map(|field| format!(".Capabilities.KubeVersion.{field}"));
    let copied = "(deepCopy .).Capabilities.APIVersions.Has `v1`";
    let expressions: Vec<&str> = fields.iter().map(String::as_str).chain([copied]).collect();
    repo.write("charts/web/templates/b.yaml", &probe("probe", &expressions));
    assert_eq!(seen(&repo, &[]), "v1.35.0 v1.35.0 1 35 true");
    repo.write(
        "charts/web/templates/b.yaml",
        &probe("probe", &[".Capabilities.KubeVersion"]),
    );
    assert_eq!(seen(&repo, &["--kube-version=1.34.2"]), "v1.34.2");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn charts_see_the_definitions_of_other_charts_and_their_own_crds_folder() {
    for (path, expected) in [
        ("charts/other/templates/a.yaml", "true"),
        ("charts/web/crds/a.yaml", "true"),
        ("charts/web/templates/c.yaml", "false"),
    ] {
        let repo = repo("");
        repo.write(
            "apps/zebra.yaml",
            &release("")
                .replace("name: web", "name: zebra")
                .replace("charts/web", "charts/other"),
        );
        repo.write("charts/other/Chart.yaml", &CHART.replace("web", "other"));
        repo.write(
            "charts/web/templates/b.yaml",
            &has(&["example.com/v1/Thing"]),
        );
        repo.write(path, CRD);
        assert_eq!(seen(&repo, &[]), expected, "{path}");
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_hook_may_create_the_secrets_of_its_chart() {
    let pod = "apiVersion: v1
kind: Pod
metadata: {name: a}
spec: {containers: [{name: a, image: 'a:1'}], volumes: [{name: a, secret: {secretName: certificate}}]}
";
    for (verb, is_reported) in [("create", false), ("get", true)] {
        let role = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "Role",
            "metadata": {"name": "a", "annotations": {"helm.sh/hook": "pre-install"}},
            "rules": [{"apiGroups": [""], "resources": ["secrets"], "verbs": [verb]}],
        });
        let repo = repo("");
        repo.write(
            "charts/web/templates/b.yaml",
            &format!("{pod}---\n{role}\n"),
        );
        let ran = run(
            &repo,
            &helm(),
            &["validate", "--strict", "--releases=always", "--not-checked"],
        );
        assert_eq!(
            ran.out.contains("Secret `team/certificate` does not exist"),
            is_reported,
            "{}",
            ran.out
        );
        assert_eq!(
            ran.out.contains("a hook of its chart may create"),
            !is_reported,
            "{}",
            ran.out
        );
    }
}

#[test]
#[ignore = "slow, needs kustomize, helm, charts"]
fn this_repository_validates_with_its_charts() {
    let location = charts().join("{{.Chart}}-{{.Version}}");
    let ran = Repo::new(&[]).run_in(
        repository(),
        &[
            "validate",
            "--releases=auto",
            "--skip-rule=schema-missing",
            "--helm",
            &helm(),
            "--chart-location",
            location.to_str().unwrap(),
        ],
        Stdio::null(),
    );
    assert_eq!((ran.code, ran.out.as_str()), (0, ""), "{}", ran.err);
    assert!(!ran.err.contains("chart gateway-helm"), "{}", ran.err);
}
