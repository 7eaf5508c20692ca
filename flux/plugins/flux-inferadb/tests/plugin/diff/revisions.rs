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
