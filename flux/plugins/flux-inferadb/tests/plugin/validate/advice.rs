//! Follows each message of `validate` that names an option, and expects to get further. The tests
//! in `schemas` follow `flux inferadb schemas`, and `order` and `unknown_variables` their own
//! messages.

use crate::repo::{APPS, Ran, Repo, helm, release};

const WIDGET: &str =
    "apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: a, namespace: default}\n";
const DEFINITION: &str = "apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
";
const CHART: &str = "apiVersion: v2\nname: web\nversion: 1.0.0\n";
const SCHEMAS: &str = "--schema-location=other/{{.Group}}/{{.ResourceKind}}.json";

/// A message, and what it tells the user to do.
struct Advice {
    /// The manifests of the cluster.
    manifests: String,
    options: &'static [&'static str],
    /// Describes the problem, and is gone afterwards.
    problem: &'static str,
    /// The message must name this option.
    remedy: &'static str,
}

fn core(kind: &str, name: &str, more: &str) -> String {
    format!(
        "apiVersion: v1\nkind: {kind}\nmetadata: {{name: {name}, namespace: default}}\n{more}\n"
    )
}

/// Returns a repository whose folder `other` has all that the remedies need.
fn repo(manifests: &str) -> Repo {
    let provider = "apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSetInputProvider
metadata: {name: inputs, namespace: default}
spec: {type: GitHubPullRequest}
status: {exportedInputs: [{id: '1'}]}
";
    let objects = [
        core("Secret", "key", "stringData: {values.yaml: '{}'}"),
        core("ConfigMap", "settings", "").replace("default", "flux-system"),
        "apiVersion: v1\nkind: Namespace\nmetadata: {name: team}\n".to_owned(),
        provider.to_owned(),
    ];
    Repo::new(&[
        ("clusters/one/all.yaml", manifests),
        ("apps/a.yaml", &core("ConfigMap", "a", "")),
        ("charts/web/Chart.yaml", CHART),
        ("other/vars.yaml", &objects.join("---\n")),
        ("other/definition.yaml", DEFINITION),
        ("other/source/apps/a.yaml", &core("ConfigMap", "a", "")),
        ("other/source/charts/web/Chart.yaml", CHART),
        ("other/web-1.0.0/Chart.yaml", CHART),
        ("other/web-1.0.0/values.yaml", "size: 1\n"),
        ("other/web-1.0.0/templates/a.yaml", ""),
        ("other/example.com/widget.json", "{}"),
        ("other/example.com/v2/widgets.json", "{}"),
    ])
}

fn advice() -> Vec<Advice> {
    let web = release("").replace("team", "default");
    let published = web
        .replace("./charts/web", "web\n      version: 1.0.0")
        .replace("GitRepository", "HelmRepository");
    let other_source = |text: &str| text.replace("name: flux-system", "name: other");
    let set = "apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSet
metadata: {name: a, namespace: default}
spec: {inputsFrom: [{kind: ResourceSetInputProvider, name: inputs}]}
";
    let source = "apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: other, namespace: flux-system}
spec: {url: 'https://example.com/other', interval: 1h}
";
    let similar = core("ConfigMap", "setting", "").replace("default", "flux-system");
    let pod = "spec: {containers: [{name: a, image: 'a:1', envFrom: [{secretRef: {name: key}}]}]}";
    let vars = "--vars=other/vars.yaml";
    let folder = "--source=GitRepository/flux-system/other=other/source";
    let charts = "--chart-location=other/{{.Chart}}-{{.Version}}";
    let advice = |manifests: &str, options, problem, remedy| Advice {
        manifests: manifests.to_owned(),
        options,
        problem,
        remedy,
    };
    vec![
        advice(
            &core("Pod", "a", pod),
            &["--strict"],
            "Secret `default/key` does not exist",
            vars,
        ),
        advice(
            &WIDGET.replace("default", "team"),
            &["--strict"],
            "namespace `team` does not exist",
            vars,
        ),
        advice(set, &[], "`default/inputs` does not exist", vars),
        advice(
            &format!(
                "{APPS}  postBuild: {{substituteFrom: [{{kind: ConfigMap, name: settings}}]}}\n---\n{similar}"
            ),
            &[],
            "in `substituteFrom` does not exist",
            vars,
        ),
        advice(
            &format!("{web}  valuesFrom: [{{kind: Secret, name: key}}]\n"),
            &["--releases=auto"],
            "its values come from",
            vars,
        ),
        advice(
            &other_source(APPS),
            &[],
            "GitRepository/flux-system/other does not exist",
            folder,
        ),
        advice(
            &format!("{}---\n{source}", other_source(APPS)),
            &[],
            "is not rendered: its source",
            folder,
        ),
        advice(
            &other_source(&web),
            &["--releases=auto"],
            "its chart comes from",
            folder,
        ),
        advice(
            &web,
            &["--not-checked"],
            "its chart is not rendered",
            "--releases=auto",
        ),
        advice(
            &published,
            &["--releases=auto"],
            "its chart web 1.0.0 was not found",
            charts,
        ),
        advice(
            &published,
            &["--strict", "--chart-location=none/{{.Chart}}-{{.Version}}"],
            "charts not available",
            charts,
        ),
        advice(
            WIDGET,
            &["--strict", "--schema-location=apps/{{.ResourceKind}}.json"],
            "no schema for example.com/v1 Widget",
            "--crd-location=other/definition.yaml",
        ),
        advice(
            &WIDGET.replace("Widget", "Widgets"),
            &[SCHEMAS],
            "unknown kind `Widgets`",
            "--schema-location=other/{{.Group}}/v2/{{.ResourceKind}}.json",
        ),
    ]
}

fn validate(repo: &Repo, options: &[&str]) -> String {
    let Ran { out, err, .. } = repo.run(&[&["validate", "--helm", &helm()], options].concat());
    assert!(err.contains(" checked: "), "{err}");
    out + &err
}

#[test]
#[ignore = "needs kustomize, helm"]
fn each_option_that_a_message_names_resolves_it() {
    for Advice {
        manifests,
        options,
        problem,
        remedy,
    } in advice()
    {
        let repo = repo(&manifests);
        let before = validate(&repo, options);
        let option = format!("`{}", remedy.split('=').next().unwrap());
        let names_remedy = |line: &str| line.contains(problem) && line.contains(&option);
        assert!(before.lines().any(names_remedy), "{problem}\n{before}");
        let after = validate(&repo, &[options, &[remedy]].concat());
        assert!(
            !after.contains(problem) && !after.contains(": build: Kust"),
            "{problem}\n{after}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn the_list_of_rules_has_what_other_options_take() {
    let repo = repo(WIDGET);
    let ran = repo.run(&["validate", "--skip-rule=none"]);
    assert!(
        ran.err.contains("Run `flux inferadb validate --rules`"),
        "{}",
        ran.err
    );
    let rules = repo.run(&["validate", "--rules"]).out;
    let skipped: Vec<String> = rules
        .lines()
        .map(|line| format!("--skip-rule={}", line.split(' ').next().unwrap()))
        .collect();
    let arguments: Vec<&str> = ["validate"]
        .into_iter()
        .chain(skipped.iter().map(String::as_str))
        .collect();
    assert_eq!(repo.run(&arguments).code, 0);
}

#[test]
#[ignore = "needs kustomize"]
fn the_summary_is_short_and_the_option_that_it_names_has_the_rest() {
    let kinds: Vec<String> = (0..50).map(|index| format!("Kind{index}")).collect();
    let manifests: Vec<String> = kinds
        .iter()
        .map(|kind| WIDGET.replace("Widget", kind))
        .collect();
    let repo = repo(&manifests.join("---\n"));
    let messages = repo.run(&["validate", SCHEMAS]).err;
    let (warning, summary) = messages.split_once('\n').unwrap();
    assert!(warning.contains("nor 49 other kinds"), "{warning}");
    assert!(summary.lines().all(|line| line.len() < 130), "{summary}");
    assert!(
        summary.contains("and 47 more\n") && summary.contains("see `--not-checked`"),
        "{summary}"
    );
    let list = repo.run(&["validate", SCHEMAS, "--not-checked"]).out;
    assert!(
        kinds
            .iter()
            .all(|kind| list.contains(&format!("no schema for example.com/v1 {kind} "))),
        "{list}"
    );
}
