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
    assert_lines(&report(&repo, &["c", "--cluster", "a"]).findings, &[]);
    assert_eq!(report(&repo, &["b", "--cluster", "a"]).findings.len(), 2);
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

#[test]
#[ignore = "needs kustomize"]
fn diff_warns_when_a_role_changes() {
    let repo = Repo::new(&[]);
    let set = |cluster: &str, data: &str| {
        repo.write(
            &format!("clusters/{cluster}/settings.yaml"),
            &config_map("cluster-settings", data),
        );
    };
    set("a", "DATABASE_ROLE: active");
    repo.commit();
    set("new", "DATABASE_ROLE: standby");
    for (data, warnings) in [
        ("DATABASE_ROLE: active, A: b", 0),
        ("DATABASE_ROLE: standby", 1),
        ("A: b", 1),
    ] {
        set("a", data);
        for options in [&[][..], &["--output=markdown"], &["--output=json"]] {
            let ran = repo.run(&[&["diff", "HEAD"], options].concat());
            assert_eq!(
                ran.out.matches("ROLE changes").count(),
                warnings,
                "{}{}",
                ran.out,
                ran.err
            );
        }
    }
}

#[test]
#[ignore = "needs kustomize"]
fn reports_a_standby_with_the_layers_of_the_active_region() {
    let settings = config_map(
        "cluster-settings",
        "ENVIRONMENT: qa, DATABASE_ROLE: standby",
    );
    let component = "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\n";
    let repo = Repo::new(&[
        ("clusters/a/settings.yaml", &settings),
        ("database/qa/status.yaml", &config_map("status", "")),
        ("database/roles/active/kustomization.yaml", component),
        ("database/roles/standby/kustomization.yaml", component),
    ]);
    for (role, count) in [("standby", 0), ("active", 1)] {
        let layer = format!(
            "apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: database, namespace: flux-system}}
spec:
  interval: 1h
  prune: true
  path: ./database/qa
  components: [../roles/{role}]
  sourceRef: {{kind: GitRepository, name: flux-system}}
"
        );
        repo.write("clusters/a/database.yaml", &layer);
        let findings = format!("{:?}", report(&repo, &[]).findings);
        let text = "active-region: this layer is for the role `active`";
        assert_eq!(findings.matches(text).count(), count, "{findings}");
    }
}
