//! Changed files whose effect the objects do not show. `mutations` tests the rule, and these tests
//! the report.

use serde_json::{Value, json};

use super::{CLAIM, SYNC, assert_reports, config_map, diff_with, fleet, kustomization};
use crate::repo::{Repo, release};

const REMOTE: &str = "https://example.com/v1/install.yaml";

#[test]
#[ignore = "needs kustomize"]
fn names_the_changed_files_of_what_is_not_rendered() {
    let repo = fleet(
        "",
        &[
            (
                "apps/kustomization.yaml",
                &format!("resources:\n- {REMOTE}\n- claim.yaml\npatches: [{{path: patch.yaml}}]\n"),
            ),
            (
                "apps/patch.yaml",
                "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: remote}\n\
                 spec: {replicas: 2}\n",
            ),
            ("apps/claim.yaml", CLAIM),
        ],
    );
    let unchanged = repo.run(&["diff", "HEAD", "--exit-code"]);
    assert_eq!(
        (unchanged.code, unchanged.out.as_str()),
        (0, "No changes in any cluster.\n")
    );
    let edit = ("apps/kustomization.yaml", "- claim.yaml\n", "");
    let ran = diff_with(&repo, edit, &[]);
    let expected = "cluster one
  ! Kustomization flux-system/apps is not rendered; its changes are not compared
      changed: apps/claim.yaml, apps/kustomization.yaml
";
    assert_eq!(
        (ran.code, ran.out.as_str(), ran.err.matches(REMOTE).count()),
        (2, expected, 1),
        "{}",
        ran.err
    );
    let comment = [
        "| one | 0 | 0 | 0 | 0 | 0 | 1 |",
        "- :x: `Kustomization flux-system/apps` is not",
        "`apps/kustomization.yaml`",
        REMOTE,
    ];
    assert_reports(
        &diff_with(&repo, edit, &["--output", "markdown", "--exit-code"]),
        2,
        &comment,
    );
    let report: Value =
        serde_json::from_str(&diff_with(&repo, edit, &["--output", "json"]).out).unwrap();
    assert_eq!(
        (&report["changed"], &report["complete"]),
        (&json!(true), &json!(false))
    );
    assert_eq!(
        report["clusters"][0]["notCompared"][0]["changedInputs"],
        json!(["apps/claim.yaml", "apps/kustomization.yaml"])
    );
}

#[test]
#[ignore = "needs kustomize"]
fn only_instructions_can_change_remote_objects() {
    let file = format!("resources: [{REMOTE}, a.yaml]\n");
    let repo = fleet(
        "",
        &[
            ("apps/kustomization.yaml", &file),
            ("apps/a.yaml", &config_map("a", "{x: one}")),
        ],
    );
    assert_reports(
        &diff_with(&repo, ("apps/a.yaml", "one", "two"), &[]),
        0,
        &["~ changed: ConfigMap x/a"],
    );
    let line = "! Kustomization flux-system/apps has remote objects; its changes are not compared\n      changed: ";
    assert_reports(
        &diff_with(&repo, ("apps/kustomization.yaml", "v1", "v2"), &[]),
        2,
        &[line, "apps/kustomization.yaml"],
    );
    let images = (
        "clusters/one/apps.yaml",
        "prune: true",
        "prune: true\n  images: [{name: a, newTag: b}]",
    );
    assert_reports(&diff_with(&repo, images, &[]), 2, &[line, "its spec"]);
}

#[test]
#[ignore = "needs kustomize"]
fn the_source_and_the_variables_of_a_foreign_kustomization_are_inputs() {
    let more =
        "  interval: 5m\n  postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}\n";
    let objects = [
        kustomization("team", "./apps", more).replace("name: flux-system}", "name: team}"),
        config_map("settings", "{SIZE: small}").replace("namespace: x", "namespace: flux-system"),
        "apiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\n\
         metadata: {name: team, namespace: flux-system}\n\
         spec: {url: 'https://git.example.com/team', ref: {tag: first}}\n"
            .to_owned(),
    ];
    let file = "clusters/one/team.yaml";
    let repo = fleet(
        "",
        &[
            (file, &objects.join("---\n")),
            ("apps/a.yaml", &config_map("a", "{x: one}")),
        ],
    );
    for (from, to, input) in [
        ("first", "second", "GitRepository flux-system/team"),
        ("small", "large", "ConfigMap flux-system/settings"),
        ("./apps", "./other", "its spec"),
    ] {
        let line = format!(
            "! Kustomization flux-system/team is not rendered; its changes are not compared\n      changed: {input}\n"
        );
        assert_reports(&diff_with(&repo, (file, from, to), &[]), 2, &[&line]);
    }
    assert_reports(
        &diff_with(&repo, (file, "5m", "9m"), &[]),
        0,
        &["+  interval: 9m"],
    );
    // The folder of the same name in this repository is not the one that it reads.
    assert_reports(
        &diff_with(&repo, ("apps/a.yaml", "one", "two"), &[]),
        0,
        &["~ changed: ConfigMap x/a"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn names_kustomizations_that_no_cluster_includes() {
    let repo = Repo::new(&[
        SYNC,
        ("clusters/two/a.yaml", &config_map("a", "{x: one}")),
        (
            "apps/db/sync.yaml",
            &kustomization("db", "./apps/db/data", ""),
        ),
        ("apps/db/data/claim.yaml", CLAIM),
        ("apps/db/data/c.yaml", &config_map("c", "{}")),
    ]);
    repo.commit();
    assert_eq!(
        repo.run(&["diff", "HEAD"]).out,
        "No changes in any cluster.\n"
    );
    repo.remove("apps/db/data/claim.yaml");
    let ran = repo.run(&["diff", "HEAD"]);
    let expected = "outside of the clusters
  ! Kustomization flux-system/db (apps/db/sync.yaml) is not included by any cluster; its changes are not compared
      changed: apps/db/data/claim.yaml
";
    assert_eq!((ran.code, ran.out.as_str()), (2, expected));
    assert!(ran.err.contains("add it to `resources`"), "{}", ran.err);
    assert_reports(
        &repo.run(&["diff", "HEAD", "-o", "markdown"]),
        2,
        &["apps/db/sync.yaml", "add it to \\`resources"],
    );
    assert_reports(
        &repo.run(&["diff", "HEAD", "--cluster", "one"]),
        0,
        &["No changes in the selected clusters.\n"],
    );
    assert_reports(
        &repo.run(&["diff", "HEAD", "--cluster", "clusters"]),
        2,
        &[expected],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn says_which_files_change_without_an_effect() {
    let repo = fleet(
        "",
        &[
            ("apps/kustomization.yaml", "resources: [a.yaml]\n"),
            ("apps/a.yaml", &config_map("a", "{}")),
        ],
    );
    repo.write("apps/README.md", "Text\n");
    assert_eq!(
        repo.run(&["diff", "HEAD"]).out,
        "No changes in any cluster.\n"
    );
    repo.write("apps/forgotten.yaml", &config_map("b", "{}"));
    let ran = diff_with(
        &repo,
        ("apps/a.yaml", "kind:", "# Why\nkind:"),
        &["--exit-code"],
    );
    let expected = "No objects change in any cluster.
note: no cluster includes these changed files: apps/forgotten.yaml
note: these files change without an effect on the objects: apps/a.yaml
";
    assert_eq!((ran.code, ran.out.as_str()), (0, expected));
}

#[test]
#[ignore = "needs kustomize"]
fn says_that_changed_releases_are_not_rendered() {
    let chart = (
        "charts/web/Chart.yaml",
        "apiVersion: v2\nname: web\nversion: 1.0.0\n",
    );
    let repo = fleet(
        "",
        &[
            ("apps/web.yaml", &release("  values: {size: small}\n")),
            chart,
        ],
    );
    let note = "note: these Helm releases change, but are not rendered (`--download`): team/web\n";
    assert_reports(
        &diff_with(&repo, ("apps/web.yaml", "small", "large"), &[]),
        0,
        &["+    size: large", note],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_suspended_kustomization_is_no_change() {
    let repo = fleet(
        "  suspend: true\n",
        &[("apps/a.yaml", &config_map("a", "{x: one}"))],
    );
    assert_reports(
        &repo.run(&["diff", "HEAD", "--exit-code"]),
        0,
        &["No changes in any cluster."],
    );
    assert_reports(
        &diff_with(&repo, ("apps/a.yaml", "one", "two"), &["--exit-code"]),
        1,
        &["flux-system/apps is suspended"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn names_submodules_that_flux_checks_out() {
    let sync = SYNC.1.replace("ref:", "recurseSubmodules: true, ref:");
    let repo = fleet(
        "",
        &[(SYNC.0, &sync), ("apps/a.yaml", &config_map("a", "{}"))],
    );
    for digit in ["1", "2"] {
        repo.git(&[
            "update-index",
            "--add",
            "--cacheinfo",
            &format!("160000,{},apps/team", digit.repeat(40)),
        ]);
        repo.git(&["commit", "-q", "-m", "t"]);
    }
    assert_reports(
        &repo.run(&["diff", "HEAD~", "HEAD"]),
        2,
        &["! submodule apps/team is not built"],
    );
    assert_reports(
        &repo.run(&["diff", "HEAD~"]),
        2,
        &["! submodule apps/team is not built"],
    );
    assert_reports(
        &repo.run(&["diff", "HEAD"]),
        0,
        &["No changes in any cluster."],
    );
}
