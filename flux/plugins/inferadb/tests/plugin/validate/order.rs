//! The rule `order`.

use serde_json::Value;

use crate::repo::{Repo, helm, release};

/// A cluster with the folder `root`.
struct Fleet {
    /// The folders, each with its manifests.
    folders: Vec<(&'static str, Vec<String>)>,
    /// A part of the only finding, if a new cluster never becomes ready.
    deadlock: Option<&'static str>,
}

/// Returns a Kustomization of the folder with its name.
fn kustomization(name: &str, more: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: {name}, namespace: flux-system}}
spec:
  path: ./{name}
  interval: 1h
  timeout: 1s
  prune: true
  sourceRef: {{kind: GitRepository, name: flux-system}}
  {more}
"
    )
}

fn core(kind: &str, id: &str) -> String {
    let (namespace, name) = id.split_once('/').unwrap();
    format!("apiVersion: v1\nkind: {kind}\nmetadata: {{name: {name}, namespace: {namespace}}}\n")
}

const NAMESPACE: &str = "apiVersion: v1\nkind: Namespace\nmetadata: {name: team}\n";
const WIDGET: &str =
    "apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: a, namespace: flux-system}\n";
const DEFINITION: &str = "apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
";
const POD: &str = "apiVersion: v1
kind: Pod
metadata: {name: a, namespace: flux-system}
spec: {containers: [{name: a, image: 'a:1', envFrom: [{secretRef: {name: key}}]}]}
";

const AFTER_A: &str = "dependsOn: [{name: a}]";
const VARIABLES: &str = "postBuild: {substituteFrom: [{kind: ConfigMap, name: vars}]}";
const DECRYPTION: &str = "decryption: {provider: sops, secretRef: {name: key}}";

/// Returns a fleet with the Kustomizations `a` and `b`, each with more fields and its manifests.
fn fleet(a: (&str, &[&str]), b: (&str, &[&str]), deadlock: Option<&'static str>) -> Fleet {
    let mut folders = vec![(
        "root",
        vec![kustomization("a", a.0), kustomization("b", b.0)],
    )];
    for (name, (_, manifests)) in [("a", a), ("b", b)] {
        let own = core("ConfigMap", &format!("flux-system/{name}"));
        folders.push((
            name,
            manifests
                .iter()
                .map(|&text| text.to_owned())
                .chain([own])
                .collect(),
        ));
    }
    Fleet { folders, deadlock }
}

/// Returns fleets that need no other controller than kustomize-controller.
fn fleets() -> Vec<Fleet> {
    let vars = &core("ConfigMap", "flux-system/vars");
    let key = &core("Secret", "flux-system/key");
    let in_team = &core("ConfigMap", "team/a");
    let child = &kustomization("c", AFTER_A);
    let parent = |more: &str, deadlock| {
        let mut fleet = fleet((more, &[child]), ("", &[]), deadlock);
        fleet
            .folders
            .push(("c", vec![core("ConfigMap", "flux-system/c")]));
        fleet
    };
    let check =
        "healthChecks: [{apiVersion: v1, kind: ConfigMap, name: b, namespace: flux-system}]";
    vec![
        // Flux applies definitions and namespaces first, and retries.
        fleet(
            ("", &[WIDGET, DEFINITION, in_team, NAMESPACE]),
            ("", &[]),
            None,
        ),
        fleet(("", &[WIDGET]), ("", &[DEFINITION]), None),
        fleet(
            ("", &[WIDGET, NAMESPACE]),
            ("", &[DEFINITION, in_team]),
            None,
        ),
        fleet((VARIABLES, &[]), ("", &[vars]), None),
        fleet((DECRYPTION, &[]), ("", &[key]), None),
        fleet(
            (&VARIABLES.replace("vars", "vars, optional: true"), &[vars]),
            ("", &[]),
            None,
        ),
        fleet((check, &[]), ("", &[]), None),
        parent("", None),
        fleet(
            ("", &[WIDGET]),
            (AFTER_A, &[DEFINITION]),
            Some(
                "needs the definition of its kind from Kustomization flux-system/b, which waits for Kustomization flux-system/a.",
            ),
        ),
        fleet(
            ("", &[in_team]),
            (AFTER_A, &[NAMESPACE]),
            Some("needs Namespace team from Kustomization flux-system/b"),
        ),
        fleet(
            (VARIABLES, &[vars]),
            (AFTER_A, &[]),
            Some("needs ConfigMap flux-system/vars from Kustomization flux-system/a itself."),
        ),
        fleet(
            (VARIABLES, &[]),
            (AFTER_A, &[vars]),
            Some("needs ConfigMap flux-system/vars from Kustomization flux-system/b"),
        ),
        fleet(
            (DECRYPTION, &[key]),
            ("", &[]),
            Some("needs Secret flux-system/key"),
        ),
        fleet(
            (VARIABLES, &[key]),
            (DECRYPTION, &[vars]),
            Some("which waits for"),
        ),
        fleet(
            (check, &[]),
            (AFTER_A, &[]),
            Some("needs ConfigMap flux-system/b"),
        ),
        parent(
            "wait: true",
            Some(
                "waits for Kustomization flux-system/c, which waits for Kustomization flux-system/a.",
            ),
        ),
    ]
}

fn write(fleet: &Fleet) -> Repo {
    let repo = Repo::new(&[
        (
            "charts/web/Chart.yaml",
            "apiVersion: v2\nname: web\nversion: 1.0.0\n",
        ),
        ("charts/web/templates/definition.yaml", DEFINITION),
    ]);
    for (folder, manifests) in &fleet.folders {
        let folder = folder.replace("root", "clusters/one");
        repo.write(&format!("{folder}/all.yaml"), &manifests.join("---\n"));
    }
    repo
}

/// Returns the messages of the rule among the `findings` or the `warnings`.
fn messages(repo: &Repo, level: &str, options: &[&str]) -> Vec<String> {
    let ran = repo.run(&[&["validate", "--output=json"], options].concat());
    let report: Value = serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{}", ran.err));
    let all = report[level].as_array().unwrap().iter();
    all.filter(|one| one["rule"] == "order")
        .map(|one| one["message"].as_str().unwrap().to_owned())
        .collect()
}

fn assert_verdicts(fleets: &[Fleet], options: &[&str]) {
    for fleet in fleets {
        let messages = messages(
            &write(fleet),
            "findings",
            &[&["--strict"], options].concat(),
        );
        let is_right = match fleet.deadlock {
            Some(expected) => matches!(&messages[..], [only] if only.contains(expected)),
            None => messages.is_empty(),
        };
        assert!(is_right, "{:#?}\n{messages:#?}", fleet.folders);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn reports_each_deadlock_once() {
    assert_verdicts(&fleets(), &[]);
}

#[test]
#[ignore = "needs kustomize, helm"]
fn follows_releases_and_workloads() {
    let web = &release("").replace("team", "flux-system");
    let with_namespace =
        &format!("{web}  targetNamespace: team\n  install: {{createNamespace: true}}\n");
    let in_team = &core("ConfigMap", "team/a");
    let key = &core("Secret", "flux-system/key");
    let other_widget = &WIDGET.replace("name: a", "name: b");
    let pulled = "apiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata: {name: key, namespace: flux-system}\n";
    let fleets = [
        fleet(("", &[web]), (AFTER_A, &[WIDGET]), None),
        fleet(("", &[POD]), (AFTER_A, &[key]), None),
        // The rule `cycle` reports it.
        fleet((AFTER_A, &[NAMESPACE, in_team]), ("", &[]), None),
        fleet(
            ("", &[web, WIDGET, other_widget]),
            (AFTER_A, &[]),
            Some(
                "needs the definition of its kind from HelmRelease flux-system/web, which waits for Kustomization flux-system/a.",
            ),
        ),
        fleet(
            ("", &[with_namespace, in_team]),
            ("", &[]),
            Some("needs Namespace team from HelmRelease"),
        ),
        fleet(
            ("wait: true", &[POD]),
            (AFTER_A, &[key]),
            Some("needs Secret flux-system/key from Kustomization flux-system/b"),
        ),
        fleet(
            ("wait: true", &[POD]),
            (AFTER_A, &[pulled]),
            Some("needs Secret flux-system/key"),
        ),
    ];
    assert_verdicts(&fleets, &["--releases=always", "--helm", &helm()]);
}

#[test]
#[ignore = "needs kustomize"]
fn warns_without_strict_and_both_remedies_work() {
    let vars = &core("ConfigMap", "flux-system/vars");
    let repo = write(&fleet((VARIABLES, &[vars]), ("", &[]), None));
    let warnings = messages(&repo, "warnings", &[]);
    assert!(
        warnings[0].contains("with an earlier Kustomization")
            && warnings[0].contains("`--vars FILE`")
    );
    assert_eq!(repo.run(&["validate"]).code, 0);

    repo.write("bootstrap.yaml", vars);
    assert!(messages(&repo, "warnings", &["--vars=bootstrap.yaml"]).is_empty());
    let moved = write(&fleet((VARIABLES, &[]), ("", &[vars]), None));
    assert!(messages(&moved, "warnings", &[]).is_empty());
}
