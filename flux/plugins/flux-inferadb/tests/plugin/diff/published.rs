//! Artifacts that CI builds from a folder of the repository.

use super::{CLAIM, SYNC, assert_reports, config_map, kustomization};
use crate::repo::Repo;

const SOURCE: &str = "OCIRepository/flux-system/app";
const DELETED: &str = "DELETED WITH ITS DATA: PersistentVolumeClaim x/d";

/// Commits a fleet that applies a path of the artifact, which is the folder `app`.
fn fleet(path: &str) -> Repo {
    let objects = kustomization("app", path, "").replace(
        "GitRepository, name: flux-system",
        "OCIRepository, name: app",
    ) + "---
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata: {name: app, namespace: flux-system}
spec: {url: 'oci://registry.example.com/app', ref: {tag: latest}}
";
    let repo = Repo::new(&[
        SYNC,
        ("clusters/one/app.yaml", &objects),
        ("app/deploy/claim.yaml", CLAIM),
        ("app/deploy/a.yaml", &config_map("a", "{}")),
    ]);
    repo.commit();
    repo
}

#[test]
#[ignore = "needs kustomize"]
fn a_deleted_claim_is_not_compared_until_the_folder_is_named() {
    for path in ["./", "./deploy"] {
        let repo = fleet(path);
        assert_reports(&repo.run(&["diff", "HEAD"]), 0, &["No changes"]);
        repo.write(".github/workflows/test.yaml", CLAIM);
        assert_reports(&repo.run(&["diff", "HEAD"]), 0, &["No objects change"]);
        repo.remove("app/deploy/claim.yaml");
        for selection in [&[][..], &["--cluster", "one"]] {
            let ran = repo.run(&[&["diff", "HEAD"], selection].concat());
            assert_reports(
                &ran,
                2,
                &["cluster one\n  ! ", "changed: app/deploy/claim.yaml"],
            );
            assert!(ran.err.contains(&format!("`--source {SOURCE}=DIR`")));
        }
        let option = format!("--source={SOURCE}=app");
        let ran = repo.run(&["diff", "HEAD", "--exit-code", &option]);
        assert_reports(&ran, 1, &[DELETED]);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn the_settings_name_a_folder_of_each_revision() {
    let repo = fleet("./");
    let name = |folder: &str| {
        let settings = format!("sources:\n  {SOURCE}: {folder}\n");
        repo.write(".flux-inferadb.yaml", &settings);
    };
    name("app");
    repo.commit();
    repo.git(&["mv", "app", "moved"]);
    name("moved");
    // The new folder could be a copy that hides a change of the published one.
    assert_reports(
        &repo.run(&["diff", "HEAD"]),
        2,
        &["is now read from `moved`"],
    );
    repo.commit();
    repo.remove("moved/deploy/claim.yaml");
    assert_reports(&repo.run(&["diff", "HEAD"]), 0, &[DELETED]);
    for outside in ["/etc", "../other"] {
        name(outside);
        let ran = repo.run(&["build"]);
        let refusal = ".flux-inferadb.yaml:2: `sources` must map";
        assert!(ran.code == 2 && ran.err.contains(refusal), "{ran:?}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_chart_of_the_repository_may_be_the_next_version_in_a_range() {
    for (version, code) in [("1.x", 2), ("1.0.0", 0)] {
        let release = format!(
            "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {{name: shop, namespace: x}}
spec:
  chart: {{spec: {{chart: shop, version: '{version}', sourceRef: {{kind: HelmRepository, name: a}}}}}}
"
        );
        let repo = Repo::new(&[
            SYNC,
            ("clusters/one/shop.yaml", &release),
            ("chart/Chart.yaml", "name: shop\n"),
            ("chart/templates/claim.yaml", CLAIM),
        ]);
        repo.commit();
        repo.remove("chart/templates/claim.yaml");
        let ran = repo.run(&["diff", "HEAD"]);
        assert_reports(&ran, code, &["chart/templates/claim.yaml"]);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_repository_in_a_folder_gets_advice_that_works() {
    let repo = Repo::new(&[
        (&format!("repos/system/{}", SYNC.0), SYNC.1),
        ("repos/system/clusters/one/claim.yaml", CLAIM),
    ]);
    repo.commit();
    let ran = repo.run(&["build"]);
    let advice = "pass `--repo repos/system`";
    assert!(ran.code == 1 && ran.err.contains(advice), "{ran:?}");
    repo.remove("repos/system/clusters/one/claim.yaml");
    let ran = repo.run(&["diff", "HEAD", "--repo", "repos/system"]);
    assert_reports(&ran, 0, &[DELETED]);
}
