//! Symbolic links, which Flux leaves out of its artifacts.

use std::os::unix::fs::symlink;

use crate::repo::{APPS, Repo, release};

const CONFIG_MAP: &str =
    "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: default}\n";

fn repo() -> Repo {
    let repo = Repo::new(&[
        ("clusters/one/apps.yaml", APPS),
        ("apps/web.yaml", &release("")),
        (
            "charts/web/Chart.yaml",
            "apiVersion: v2\nname: web\nversion: 1.0.0\n",
        ),
        ("common/a.yaml", CONFIG_MAP),
    ]);
    repo.commit();
    repo
}

fn link(repo: &Repo, path: &str, target: &str) {
    symlink(target, repo.path().join(path)).unwrap();
}

#[test]
#[ignore = "needs kustomize"]
fn warns_about_links_among_manifests_and_in_charts() {
    let repo = repo();
    link(&repo, "apps/a.yaml", "../common/a.yaml");
    link(&repo, "apps/notes.md", "../common/a.yaml");
    link(&repo, "charts/web/templates", "../../common");
    let ran = repo.run(&["validate"]);
    assert_eq!(
        (ran.code, ran.err.matches(": link: ").count()),
        (0, 2),
        "{}",
        ran.err
    );
    for path in ["apps/a.yaml", "charts/web/templates"] {
        assert!(
            ran.err.contains(&format!("`{path}` is a symbolic link")),
            "{}",
            ran.err
        );
    }
    assert!(repo.run(&["validate", "--strict"]).out.contains(": link: "));

    repo.commit();
    let note = "new symbolic links out of its artifacts: apps/a.yaml";
    assert!(repo.run(&["diff", "HEAD~", "HEAD"]).out.contains(note));
    assert!(!repo.run(&["diff", "HEAD"]).out.contains(note));

    repo.write("apps/kustomization.yaml", "resources: [../common/a.yaml]\n");
    let ran = repo.run(&["validate"]);
    assert!(
        ran.code == 0 && !ran.err.contains(": link: "),
        "{}{}",
        ran.out,
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn names_a_link_as_the_cause_of_a_failed_build() {
    let repo = repo();
    link(&repo, "apps/a.yaml", "../common/a.yaml");
    repo.write("apps/kustomization.yaml", "resources:\n  - a.yaml\n");
    let out = repo.run(&["validate"]).out;
    assert!(
        out.starts_with("apps/kustomization.yaml:2: ")
            && out.contains("`apps/a.yaml` is a symbolic link"),
        "{out}"
    );

    std::fs::remove_dir_all(repo.path().join("apps")).unwrap();
    link(&repo, "apps", "common");
    let out = repo.run(&["validate"]).out;
    assert!(
        out.starts_with("clusters/one/apps.yaml:5: ") && out.contains("`apps` is a symbolic link"),
        "{out}"
    );
}
