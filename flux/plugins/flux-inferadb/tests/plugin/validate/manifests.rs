//! Short manifests, and the findings of a repository as short lines.

use serde_json::Value;

use crate::repo::Repo;

/// Returns a document of five lines. `spec` is on the last.
pub(super) fn manifest(api_version: &str, kind: &str, name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: {api_version}\nkind: {kind}\n\
         metadata: {{name: {name}, namespace: flux-system}}\nspec: {{{spec}}}\n"
    )
}

/// Returns a Kustomization that uses the source `KIND/NAME`. `more` is added to its spec.
pub(super) fn kustomization(name: &str, path: &str, source: &str, more: &str) -> String {
    let (kind, source) = source.split_once('/').unwrap();
    let spec = format!(
        "interval: 1h, prune: true, path: {path}, sourceRef: {{kind: {kind}, name: {source}}}, \
         {more}"
    );
    manifest(
        "kustomize.toolkit.fluxcd.io/v1",
        "Kustomization",
        name,
        &spec,
    )
}

/// Returns the Kustomization `app`, which applies the folder `app` of this repository.
pub(super) fn app(more: &str) -> String {
    kustomization("app", "./app", "GitRepository/flux-system", more)
}

/// Returns a GitRepository. The repository `fleet` is this one.
pub(super) fn git(name: &str, repository: &str, more: &str) -> String {
    let spec = format!("interval: 1h, url: \"https://git.example.com/{repository}\", {more}");
    manifest("source.toolkit.fluxcd.io/v1", "GitRepository", name, &spec)
}

/// Returns the files of `flux bootstrap` for `clusters/a`. `more` is added to the spec of the
/// source.
pub(super) fn sync(more: &str) -> String {
    git("flux-system", "fleet", more)
        + &kustomization(
            "flux-system",
            "./clusters/a",
            "GitRepository/flux-system",
            "",
        )
}

pub(super) fn config_map(name: &str, data: &str) -> String {
    format!(
        "---\napiVersion: v1\nkind: ConfigMap\n\
         metadata: {{name: {name}, namespace: flux-system}}\ndata: {{{data}}}\n"
    )
}

pub(super) const SYNC: &str = "clusters/a/flux-system/gotk-sync.yaml";
pub(super) const CLUSTER: &str = "clusters/a/all.yaml";
pub(super) const STRICT: [&str; 2] = ["--strict", "--skip-rule=schema-missing,default-deny"];

/// Returns a repository with one cluster that contains these manifests, and with a ConfigMap in the
/// folder `app`.
pub(super) fn fleet(manifests: &str) -> Repo {
    Repo::new(&[
        (SYNC, &sync("")),
        (CLUSTER, manifests),
        ("app/a.yaml", &config_map("a", "")),
    ])
}

/// Items of the JSON report, each as `FILE:LINE: RULE: MESSAGE` or `RULE: OBJECT: REASON`.
#[derive(Debug)]
pub(super) struct Report {
    pub(super) findings: Vec<String>,
    pub(super) warnings: Vec<String>,
    pub(super) not_checked: Vec<String>,
}

pub(super) fn report(repo: &Repo, options: &[&str]) -> Report {
    let ran = repo.run(&[&["validate", "--output", "json"], options].concat());
    let json: Value = serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{ran:?}"));
    let lines = |list: &str| -> Vec<String> {
        let line = |item: &Value| {
            let text = |key: &str| item[key].as_str().unwrap();
            match list {
                "notChecked" => format!("{}: {}: {}", text("rule"), text("object"), text("reason")),
                _ => format!(
                    "{}:{}: {}: {}",
                    text("file"),
                    item["line"],
                    text("rule"),
                    text("message")
                ),
            }
        };
        json[list]
            .as_array()
            .into_iter()
            .flatten()
            .map(line)
            .collect()
    };
    let report = Report {
        findings: lines("findings"),
        warnings: lines("warnings"),
        not_checked: lines("notChecked"),
    };
    assert_eq!(ran.code, i32::from(!report.findings.is_empty()), "{ran:?}");
    report
}

/// Asserts that there is one line for each expected text, and that it contains the text.
#[track_caller]
pub(super) fn assert_lines(lines: &[String], expected: &[&str]) {
    let is_same = lines.len() == expected.len()
        && lines
            .iter()
            .zip(expected)
            .all(|(line, part)| line.contains(part));
    assert!(is_same, "expected {expected:#?}, got {lines:#?}");
}

#[track_caller]
pub(super) fn assert_any(lines: &[String], expected: &str) {
    assert!(
        lines.iter().any(|line| line.contains(expected)),
        "expected {expected:?} in {lines:#?}"
    );
}
