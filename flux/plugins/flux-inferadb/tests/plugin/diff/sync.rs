//! Changes to what Flux syncs, which decide about all objects of a cluster.

use super::{CLAIM, SYNC, assert_reports, config_map, diff_with, fleet};
use crate::repo::{Repo, helm, release};

const LOSS: &str = "DELETED WITH ITS DATA: PersistentVolumeClaim x/d";

/// Returns a fleet with a claim in the cluster `one`, and a second cluster.
fn with_claim() -> Repo {
    let two = SYNC.1.replace("clusters/one", "clusters/two");
    let files = [
        ("apps/claim.yaml", CLAIM),
        ("apps/a.yaml", &config_map("a", "{}")),
        (&SYNC.0.replace("one", "two"), &two),
    ];
    fleet("", &files)
}

#[test]
#[ignore = "needs kustomize"]
fn a_root_that_no_longer_applies_itself_deletes_everything() {
    let patch = "{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: \
                 {name: flux-system, namespace: flux-system}, $patch: delete}";
    let patched = format!(
        "resources: [apps.yaml, flux-system/gotk-sync.yaml]\npatches: [{{patch: '{patch}'}}]\n"
    );
    let repo = with_claim();
    for file in ["resources: [apps.yaml]\n", &patched] {
        repo.write("clusters/one/kustomization.yaml", file);
        assert_reports(
            &repo.run(&["diff", "HEAD"]),
            0,
            &[LOSS, "- deleted: ConfigMap x/a"],
        );
    }
    // Without pruning, it stays.
    let ran = diff_with(&repo, (SYNC.0, "prune: true", "prune: false"), &[]);
    assert!(!ran.out.contains(LOSS), "{}", ran.out);
    repo.remove("clusters/one/kustomization.yaml");
    repo.remove(SYNC.0);
    assert_reports(&repo.run(&["diff", "HEAD"]), 0, &[LOSS]);
}

#[test]
#[ignore = "needs kustomize"]
fn flux_syncs_what_is_left_of_a_folder() {
    let repo = with_claim();
    repo.write("clusters/new/README.md", "Text\n");
    assert_reports(
        &diff_with(&repo, (SYNC.0, "clusters/one", "clusters/new"), &[]),
        1,
        &[LOSS],
    );
    repo.git(&["rm", "-rq", "clusters/one"]);
    assert_reports(&repo.run(&["diff", "HEAD"]), 0, &["deletes no objects"]);
    repo.write("clusters/one/README.md", "Moved\n");
    assert_reports(&repo.run(&["diff", "HEAD"]), 1, &[LOSS]);
}

#[test]
#[ignore = "needs kustomize"]
fn another_url_or_revision_is_not_compared() {
    let repo = with_claim();
    let line =
        "! GitRepository flux-system/flux-system syncs the cluster from another URL or revision";
    for (from, to) in [
        ("main", "other"),
        ("/fleet", "/fork"),
        ("branch: main", "name: refs/heads/main, commit: 1a2b"),
    ] {
        assert_reports(&diff_with(&repo, (SYNC.0, from, to), &[]), 2, &[line]);
    }
    assert_reports(
        &diff_with(&repo, (SYNC.0, "https://", "ssh://git@"), &[]),
        0,
        &["~ changed: GitRepository"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_sourceignore_counts_if_it_is_a_link() {
    let repo = with_claim();
    repo.write("notes.txt", "claim.yaml\n");
    let link = repo.path().join("apps/.sourceignore");
    std::os::unix::fs::symlink("../notes.txt", &link).unwrap();
    assert_reports(&repo.run(&["diff", "HEAD"]), 0, &[LOSS]);
    repo.commit();
    assert_reports(&repo.run(&["diff", "HEAD~", "HEAD"]), 0, &[LOSS]);
    std::fs::remove_file(&link).unwrap();
    std::os::unix::fs::symlink(repo.path().join("notes.txt"), &link).unwrap();
    let ran = repo.run(&["diff", "HEAD"]);
    assert!(
        ran.code == 2 && ran.err.contains("`apps/.sourceignore` is a link"),
        "{ran:?}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn no_tag_or_replacement_stands_in_for_the_base() {
    let repo = with_claim();
    repo.git(&["update-ref", "refs/remotes/origin/main", "HEAD"]);
    repo.remove("apps/claim.yaml");
    repo.commit();
    repo.git(&["tag", "origin/main"]);
    let ran = repo.run(&["diff", "origin/main"]);
    assert!(
        ran.code == 2
            && ran
                .err
                .contains("Use `refs/remotes/origin/main` or `refs/tags/origin/main`."),
        "{ran:?}"
    );
    repo.git(&["replace", "HEAD~^{tree}", "HEAD^{tree}"]);
    assert_reports(&repo.run(&["diff", "refs/remotes/origin/main"]), 0, &[LOSS]);
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs kustomize"]
fn a_name_that_is_not_unicode_hides_no_other_file() {
    use std::os::unix::ffi::OsStrExt as _;
    let repo = fleet("", &[("apps/\u{fffd}.yaml", CLAIM)]);
    std::fs::write(
        repo.path()
            .join(std::ffi::OsStr::from_bytes(b"apps/\xff.yaml")),
        CLAIM,
    )
    .unwrap();
    repo.write("apps/\u{fffd}.yaml", &config_map("a", "{}"));
    repo.commit();
    assert_reports(&repo.run(&["diff", "HEAD~", "HEAD"]), 0, &[LOSS]);
}

#[test]
#[ignore = "needs kustomize"]
fn resuming_applies_earlier_changes() {
    let repo = fleet("  suspend: true\n", &[("apps/claim.yaml", CLAIM)]);
    let ran = diff_with(
        &repo,
        ("clusters/one/apps.yaml", "suspend: true", "suspend: false"),
        &[],
    );
    assert_reports(
        &ran,
        0,
        &["flux-system/apps is resumed, so Flux also applies and deletes"],
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn what_a_chart_does_only_in_upgrades_is_not_compared() {
    let chart = (
        "charts/web/Chart.yaml",
        "apiVersion: v2\nname: web\nversion: 1.0.0\n",
    );
    let repo = fleet(
        "",
        &[
            ("apps/web.yaml", &release("")),
            chart,
            ("charts/web/templates/a.yaml", &config_map("a", "{}")),
        ],
    );
    let diff = |template: &str| {
        repo.write("charts/web/templates/b.yaml", template);
        repo.run(&["diff", "HEAD", "--releases", "always", "--helm", &helm()])
    };
    let object = config_map("b", "{}");
    let hook = |events: &str| {
        object.replace(
            "name: b",
            &format!("name: b, annotations: {{helm.sh/hook: '{events}'}}"),
        )
    };
    let condition = |condition: &str| format!("{{{{ if {condition} }}}}\n{object}{{{{ end }}}}\n");
    for template in [
        hook("pre-upgrade"),
        condition(".Release.IsUpgrade"),
        condition(r#"lookup "v1" "Namespace" "" "x""#),
    ] {
        assert_reports(
            &diff(&template),
            2,
            &[
                "depends on the state of the cluster",
                "changed: charts/web/templates/b.yaml",
            ],
        );
    }
    assert_reports(
        &diff(&hook("pre-install,pre-upgrade")),
        0,
        &["+ created: ConfigMap x/b"],
    );
}
