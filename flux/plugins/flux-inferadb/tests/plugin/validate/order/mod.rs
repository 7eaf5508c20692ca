//! The rule `order`. `live::server_side::empty_cluster` gives the same fleets to a real
//! kustomize-controller.

pub(crate) mod fleets;

use serde_json::Value;

use crate::repo::{Repo, helm, release};
use fleets::{
    AFTER_A, DEFINITION, Fleet, NAMESPACE, POD, VARIABLES, WIDGET, core, fleet, fleets,
    kustomization,
};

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
    let registry = "apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: a, namespace: flux-system}
spec: {type: oci, url: 'oci://example.com/a', secretRef: {name: key}}
";
    let default_pod = &POD.replace("spec: {", "spec: {serviceAccountName: default, ");
    let default_account = &core("ServiceAccount", "flux-system/default");
    let fleets = [
        fleet(("", &[web]), (AFTER_A, &[WIDGET]), None),
        fleet(("", &[POD]), (AFTER_A, &[key]), None),
        // The chart has nothing in its target namespace.
        fleet(
            ("wait: true", &[&format!("{web}  targetNamespace: team\n")]),
            (AFTER_A, &[NAMESPACE]),
            None,
        ),
        fleet(("wait: true", &[registry]), (AFTER_A, &[key]), None),
        fleet(
            ("wait: true", &[default_pod]),
            (AFTER_A, &[default_account]),
            None,
        ),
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
    assert_eq!(
        messages(&repo, "warnings", &["--vars=bootstrap.yaml"]),
        [] as [String; 0]
    );
    let moved = write(&fleet((VARIABLES, &[]), ("", &[vars]), None));
    assert_eq!(messages(&moved, "warnings", &[]), [] as [String; 0]);
}

#[test]
#[ignore = "needs kustomize"]
fn what_flux_starts_with_is_not_waited_for() {
    let bootstrap = "apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: flux-system, namespace: flux-system}
spec: {url: 'https://example.com/fleet', interval: 1h, secretRef: {name: key}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: cluster-reconciler}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: kustomize-controller, namespace: flux-system}]
";
    let root = kustomization(
        "flux-system",
        "wait: true\n  serviceAccountName: kustomize-controller",
    );
    let root = root.replace("./flux-system", "./clusters/one");
    let account = core("ServiceAccount", "flux-system/kustomize-controller");
    let repo = Repo::new(&[
        (
            "clusters/one/flux-system/gotk-sync.yaml",
            &[bootstrap, &root, &account].join("---\n"),
        ),
        ("clusters/one/a.yaml", &kustomization("a", "")),
        ("a/key.yaml", &core("Secret", "flux-system/key")),
    ]);
    assert_eq!(messages(&repo, "warnings", &[]), [""; 0]);
}
