//! A version that its server does not have is a finding. One that cannot be looked up is not.

use super::charts::{FILE, INDEX, publish};
use super::{TEAM, fleet, source};
use crate::schemas::fixture::{helm_release, oci_release};

#[test]
#[ignore = "needs kustomize, helm"]
fn an_absent_version_is_one_finding() {
    let fleet = fleet();
    publish(&fleet);
    let _team = fleet.publish_team();
    let git = format!("url: 'https://{TEAM}', ref: {{tag: v9}}");
    for (manifests, finding) in [
        (
            helm_release(INDEX, "9.0.0"),
            "release.yaml:10: build: HelmRelease default/widgets: https://charts.example.com does not have version 9.0.0",
        ),
        (
            helm_release(INDEX, "9.x"),
            "no version of `widgets` in the range `9.x`",
        ),
        (
            helm_release(INDEX, "1.0.0").replace("chart: widgets", "chart: wigdets"),
            "has no chart `wigdets`",
        ),
        (oci_release("tag: 9.0.0"), "does not have `9.0.0`"),
        (
            oci_release(&format!("digest: {}", "ab".repeat(32))),
            "syntax: OCIRepository",
        ),
        (source("GitRepository", &git), "has no `refs/tags/v9`"),
    ] {
        fleet.repo.write(FILE, &manifests);
        let ran = fleet.expect(&["validate", "--download"], 1, finding);
        assert_eq!(ran.out.lines().count(), 1, "{ran:?}");
        assert!(
            !ran.err.contains("inferadb schemas") && !ran.err.contains("warning"),
            "{ran:?}"
        );
    }
    fleet.repo.write(
        FILE,
        &helm_release("url: 'https://other.example.com'", "9.0.0"),
    );
    fleet.expect(&["validate", "--download"], 0, "is not rendered");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn only_the_change_to_an_absent_version_fails() {
    let fleet = fleet();
    publish(&fleet);
    fleet.repo.write(FILE, &helm_release(INDEX, "1.2.0"));
    fleet.repo.commit();
    fleet.edit(FILE, "1.2.0", "9.0.0");
    let diff = ["diff", "HEAD", "--download"];
    let ran = fleet.expect(&diff, 1, "does not have version 9.0.0");
    assert!(!ran.out.contains("DELETED"), "{ran:?}");
    fleet.repo.commit();
    fleet.edit("clusters/one/web.yaml", "web:1.0.0", "web:1.0.1");
    fleet.expect(&diff, 0, "web:1.0.1");
}
