//! `diff` shows what merging does, unless it gets two revisions.

use super::{CLAIM, assert_reports, config_map, fleet};

#[test]
#[ignore = "needs kustomize"]
fn starts_at_the_merge_base() {
    const LOST: &str = "DELETED WITH ITS DATA";
    let repo = fleet("", &[("apps/a.yaml", &config_map("a", "{size: small}"))]);
    repo.git(&["branch", "topic"]);
    repo.write("apps/claim.yaml", CLAIM);
    repo.commit();
    repo.git(&["checkout", "-q", "topic"]);
    repo.write("apps/a.yaml", &config_map("a", "{size: large}"));
    repo.commit();
    let shows_only_the_branch = |revision: &str| {
        let ran = repo.run(&["diff", revision]);
        assert_reports(&ran, 0, &["+  size: large"]);
        assert!(
            !ran.out.contains("PersistentVolumeClaim"),
            "{revision}: {ran:?}"
        );
    };
    for revision in ["main", "main...HEAD", "main..."] {
        shows_only_the_branch(revision);
    }
    assert_reports(&repo.run(&["diff", "main", "HEAD"]), 0, &[LOST]);
    assert_reports(&repo.run(&["diff", "main..HEAD"]), 0, &[LOST]);
    repo.git(&["merge", "-q", "--no-commit", "main"]);
    shows_only_the_branch("main");
    repo.commit();
    repo.git(&["checkout", "-q", "--orphan", "unrelated"]);
    repo.commit();
    let ran = repo.run(&["diff", "main"]);
    assert!(
        ran.code == 2 && ran.err.contains("pass both: `diff main HEAD`"),
        "{ran:?}"
    );
    assert_reports(&repo.run(&["diff", "main", "HEAD"]), 0, &["+  size: large"]);
}

#[test]
#[ignore = "needs kustomize"]
fn reads_no_file_that_is_not_for_a_cluster() {
    let repo = super::repo();
    repo.write("docs/video.bin", "video");
    repo.commit();
    // Git cannot read this content anymore.
    repo.remove(".git/objects/a2/27d2912b06382d71b1ff0b43fcaf179fe41246");
    let ran = super::diff_with(&repo, ("apps/a.yaml", "x: y", "x: z"), &[]);
    super::assert_reports(&ran, 0, &["+  x: z"]);
}

#[test]
#[ignore = "needs kustomize"]
fn a_checkout_has_the_line_endings_of_its_commit() {
    let generator = "configMapGenerator: [{name: a, namespace: x, files: [unix.txt, dos.txt]}]\n";
    let files = [
        ("apps/kustomization.yaml", generator),
        ("apps/unix.txt", "a\nb\n"),
        ("apps/dos.txt", "a\r\nb\r\n"),
    ];
    let repo = super::fleet("", &files);
    repo.write("apps/unix.txt", "a\r\nb\r\n");
    let diff = || repo.run(&["diff", "HEAD", "--exit-code"]);
    super::assert_reports(&diff(), 1, &["created: ConfigMap"]);
    repo.git(&["config", "core.autocrlf", "true"]);
    super::assert_reports(&diff(), 0, &["No changes"]);
    repo.git(&["config", "core.autocrlf", "false"]);
    repo.write(".gitattributes", "* text=auto eol=crlf\n");
    super::assert_reports(&diff(), 0, &["No changes"]);
}
