//! Files of the checkout that are in no commit, and that a branch stops ignoring.

use super::{CANARY, PLAIN, assert_no_canary, fleet};
use crate::repo::Repo;

/// Checks out a branch that replaces an ignore file, and puts a file into a ConfigMap.
fn attack(repo: &Repo, (ignore_file, rules): (&str, &str), file: &str) {
    repo.git(&["switch", "-qC", "change", "main"]);
    let generator = format!("configMapGenerator: [{{name: a, namespace: x, files: [../{file}]}}]");
    repo.write("apps/kustomization.yaml", &generator);
    repo.write(ignore_file, rules);
    repo.git(&["add", ignore_file, "apps"]);
    repo.git(&["commit", "-qm", "change"]);
}

fn checkout() -> Repo {
    let repo = fleet();
    repo.write(".gitignore", "*.kubeconfig\n");
    repo.write("infra/.gitignore", "state/\n");
    repo.commit();
    repo.write(".git/info/exclude", "notes\n");
    for file in ["a.kubeconfig", "infra/state/a", "notes"] {
        repo.write(file, CANARY);
    }
    repo
}

#[test]
#[ignore = "needs kustomize"]
fn what_the_base_revision_ignores_stays_unread() {
    let repo = checkout();
    for (rules, file) in [
        ((".gitignore", ""), "a.kubeconfig"),
        (("infra/.gitignore", ""), "infra/state/a"),
        ((".gitignore", "!notes\n"), "notes"),
    ] {
        attack(&repo, rules, file);
        let ran = repo.run(&["diff", "main"]);
        assert_no_canary(&ran, file);
        assert!(ran.code == 1 && ran.err.contains("leaving out"), "{ran:?}");
    }
    // Other untracked files are part of the change.
    repo.git(&["switch", "-q", "main"]);
    repo.write("clusters/one/new.yaml", &PLAIN.replace("plain", "new"));
    let ran = repo.run(&["diff", "main"]);
    assert!(
        ran.out.contains("created: ConfigMap default/new"),
        "{ran:?}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn what_the_default_branch_ignores_stays_unread() {
    let repo = checkout();
    repo.git(&["update-ref", "refs/remotes/origin/HEAD", "main"]);
    attack(&repo, (".gitignore", ""), "a.kubeconfig");
    for arguments in [&["validate"][..], &["graph"], &["diff", "HEAD"]] {
        let ran = repo.run(arguments);
        let text = format!("{}{}", ran.out, ran.err);
        assert!(text.contains("a.kubeconfig` does not exist"), "{ran:?}");
    }
}
