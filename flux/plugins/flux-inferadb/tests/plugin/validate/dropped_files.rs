//! Symbolic links and ignored files, which Flux leaves out of its artifacts.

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
    for unread in ["README.md", ".helmignore", "ci"] {
        link(&repo, &format!("charts/web/{unread}"), "../../common");
    }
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

/// Returns the warnings of the rule `ignored`.
fn ignored(repo: &Repo) -> Vec<String> {
    let ran = repo.run(&["validate"]);
    assert_eq!(ran.code, 0, "{ran:?}");
    let lines = ran.err.lines().filter(|line| line.contains(": ignored: "));
    lines.map(str::to_owned).collect()
}

#[test]
#[ignore = "needs kustomize"]
fn names_the_manifests_and_the_files_of_charts_that_patterns_exclude() {
    let source = "apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: flux-system, namespace: flux-system}
spec: {url: 'https://example.com/fleet', interval: 1h, ignore: '*test*'}
";
    for (file, patterns) in [
        (".sourceignore", "*test*\n"),
        ("clusters/one/source.yaml", source),
    ] {
        let repo = repo();
        repo.write(file, patterns);
        repo.commit();
        repo.write("apps/latest.yaml", CONFIG_MAP);
        repo.write("apps/test-settings.yaml", "for: another tool\n");
        repo.write("charts/web/templates/attestor.yaml", CONFIG_MAP);
        repo.write("charts/web/tests/a.yaml", "suite: a\n");
        let warnings = ignored(&repo);
        assert!(
            matches!(&warnings[..], [chart, folder]
                if chart.contains("leave `charts/web/templates/attestor.yaml` out")
                    && folder.contains("leave `apps/latest.yaml` out")),
            "{warnings:#?}"
        );
        let ran = repo.run(&["diff", "HEAD"]);
        let note = "keeps these changed files from Flux: apps/latest.yaml, charts/web/templates/";
        assert!(ran.out.contains(note), "{ran:?}");
        assert!(!ran.out.contains("no cluster includes"), "{ran:?}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn both_remedies_for_ignored_files_work() {
    let repo = repo();
    repo.write("apps/cloudbuild.yaml", CONFIG_MAP);
    assert_eq!(ignored(&repo).len(), 1);
    repo.write(".sourceignore", "!cloudbuild.yaml\n");
    assert_eq!(ignored(&repo), [] as [String; 0]);
    assert!(repo.run(&["build"]).out.contains("kind: ConfigMap"));

    repo.remove(".sourceignore");
    let waiver = "flux-system, annotations: {waive.inferadb.com/ignored: for Cloud Build}}";
    let waived = APPS.replacen("flux-system}", waiver, 1);
    repo.write("clusters/one/apps.yaml", &waived);
    assert_eq!(ignored(&repo), [] as [String; 0]);
}
