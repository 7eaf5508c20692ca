//! An environment has one active region.

use super::manifests::{assert_lines, config_map, report};
use crate::repo::Repo;

#[test]
#[ignore = "needs kustomize"]
fn reports_two_active_regions_in_one_environment() {
    let repo = Repo::new(&[]);
    let set = |cluster: &str, environment: &str, role: &str| {
        let settings = config_map(
            "cluster-settings",
            &format!("ENVIRONMENT: {environment}, DATABASE_ROLE: {role}"),
        );
        repo.write(&format!("clusters/{cluster}/settings.yaml"), &settings);
    };
    set("a", "production", "active");
    set("b", "production", "standby");
    set("c", "staging", "active");
    assert_lines(&report(&repo, &[]).findings, &[]);
    set("b", "production", "active");
    let finding = "settings.yaml:5: active-region: environment `production` has more than one \
                   active region: a, b.";
    assert_lines(
        &report(&repo, &[]).findings,
        &[
            &format!("clusters/a/{finding}"),
            &format!("clusters/b/{finding}"),
        ],
    );
}
