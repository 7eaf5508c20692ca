//! Paths must be in the artifact of their source, which is not always the whole repository.

use super::manifests::{
    CLUSTER, STRICT, SYNC, app, assert_any, assert_lines, config_map, fleet, git, kustomization,
    manifest, report, sync,
};
use crate::repo::Repo;

#[test]
#[ignore = "needs kustomize"]
fn reports_paths_that_a_sparse_checkout_leaves_out() {
    let repo = fleet(&app(""));
    repo.write(
        "app/kustomization.yaml",
        "resources: [a.yaml, ../base/b.yaml]\n",
    );
    repo.write("base/b.yaml", &config_map("b", ""));
    // Only the patterns that are checked out count.
    repo.write(".sourceignore", "base\n");
    for (folders, expected) in [
        (
            "clusters",
            &[
                "clusters/a/all.yaml:5: build: `app` is not in the artifact of the source. Add \
                 its folder to the source's `sparseCheckout`.",
            ][..],
        ),
        ("clusters, app", &["`base/b.yaml` is not in the artifact"]),
        ("./clusters, app/, base", &[]),
        ("app, base", &["`clusters/a` is not in the artifact"]),
        (
            "clusters, app, base, gone",
            &["its source fails: `gone` in `sparseCheckout` selects nothing"],
        ),
        (
            "clusters, /app, base",
            &["`/app` in `sparseCheckout` selects nothing"],
        ),
    ] {
        repo.write(SYNC, &sync(&format!("sparseCheckout: [{folders}]")));
        assert_lines(&report(&repo, &[]).findings, expected);
    }
    // Another source for this repository has folders of its own.
    repo.write(SYNC, &sync(""));
    repo.write(
        CLUSTER,
        &(git("part", "fleet", "sparseCheckout: [base]")
            + &kustomization("app", "./app", "GitRepository/part", "")),
    );
    assert_lines(
        &report(&repo, &[]).findings,
        &["`app` is not in the artifact"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reports_charts_that_the_artifact_lacks() {
    let repo = fleet("");
    repo.write("charts/web/Chart.yaml", "name: web\n");
    for (source, chart, expected) in [
        ("", "chart: ./charts/web", &[][..]),
        (
            "",
            "chart: ./charts/wbe",
            &[
                "clusters/a/all.yaml:5: chart-path: `./charts/wbe` does not exist in \
                 GitRepository/flux-system/flux-system.",
            ],
        ),
        (
            "ignore: /charts",
            "chart: ./charts/web",
            &["`./charts/web` does not exist"],
        ),
        (
            "sparseCheckout: [clusters]",
            "chart: ./charts/web",
            &["`charts/web` is not in the artifact"],
        ),
        (
            "",
            "chart: charts/web, valuesFiles: [prod.yaml]",
            &["`prod.yaml` does not exist"],
        ),
        (
            "",
            "chart: charts/web, valuesFiles: [prod.yaml], ignoreMissingValuesFiles: true",
            &[],
        ),
    ] {
        let spec = format!(
            "interval: 1h, chart: {{spec: {{{chart}, sourceRef: {{kind: GitRepository, name: \
             flux-system}}}}}}"
        );
        repo.write(
            CLUSTER,
            &manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", "web", &spec),
        );
        repo.write(SYNC, &sync(source));
        assert_lines(&report(&repo, &[]).findings, expected);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn follows_includes_of_other_repositories() {
    let repo = fleet("");
    repo.write(
        SYNC,
        &sync("include: [{repository: {name: crds}, fromPath: config, toPath: vendor/crds}]"),
    );
    let other = Repo::new(&[
        ("config/kustomization.yaml", "resources: [c.yaml]\n"),
        ("config/c.yaml", &config_map("included", "")),
    ]);
    let option = format!(
        "--source=GitRepository/flux-system/crds={}",
        other.path().display()
    );
    repo.write("app/kustomization.yaml", "resources: [../vendor/crds]\n");
    repo.write("vendor/own.yaml", &config_map("own", ""));
    for path in ["./app", "./vendor/crds", "./vendor"] {
        repo.write(
            CLUSTER,
            &(git("crds", "other", "")
                + &kustomization("app", path, "GitRepository/flux-system", "")),
        );
        let without = report(&repo, &[]);
        assert_lines(&without.findings, &[]);
        assert_any(
            &without.not_checked,
            "its source includes GitRepository/flux-system/crds at `vendor/crds`",
        );
        assert_lines(
            &report(&repo, &[&STRICT[..], &[&option]].concat()).findings,
            &[],
        );
        assert!(
            repo.run(&["build", &option]).out.contains("name: included"),
            "{path}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn follows_includes_of_this_repository() {
    let repo = fleet("");
    repo.write(
        "app/a.yaml",
        &config_map("a", "").replace(", namespace: flux-system", ""),
    );
    for (include, expected) in [
        // The finding is at the file that was copied.
        (
            "repository: {name: flux-system}, fromPath: app, toPath: copy",
            &["app/a.yaml:4: namespace: "][..],
        ),
        (
            "repository: {name: flux-system}, fromPath: gone, toPath: copy",
            &["`gone`, which does not exist"],
        ),
        (
            "repository: {name: flux-system}, toPath: app",
            &["`app`, which is an existing folder"],
        ),
        (
            "repository: {name: both}, toPath: copy",
            &["it includes itself"],
        ),
    ] {
        let source = git("both", "fleet", &format!("include: [{{{include}}}]"));
        repo.write(
            CLUSTER,
            &(source + &kustomization("app", "./copy", "GitRepository/both", "")),
        );
        assert_lines(&report(&repo, &[]).findings, expected);
    }
    repo.write(
        CLUSTER,
        &git("both", "fleet", "include: [{repository: {name: none}}]"),
    );
    assert_lines(
        &report(&repo, &[]).findings,
        &["source: GitRepository `flux-system/none` does not exist"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn the_root_source_can_be_of_any_kind_and_contain_any_folder() {
    for (kind, folder) in [
        ("OCIRepository", "k8s/"),
        ("OCIRepository", ""),
        ("Bucket", "deploy/flux/"),
    ] {
        let flux = |name: &str| {
            kustomization(
                name,
                &format!("./{name}"),
                &format!("{kind}/flux-system"),
                "",
            )
        };
        let cluster = format!("{folder}{CLUSTER}");
        let repo = Repo::new(&[
            (&cluster, &flux("app")),
            (&format!("{folder}app/a.yaml"), &config_map("a", "")),
        ]);
        repo.commit();
        assert_lines(&report(&repo, &STRICT).findings, &[]);
        assert!(repo.run(&["build"]).out.contains("kind: ConfigMap"));
        repo.write(&cluster, &(flux("app") + &flux("gone")));
        assert_lines(
            &report(&repo, &[]).findings,
            &["path `./gone` does not exist"],
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_bucket_has_no_default_patterns() {
    let generator = "configMapGenerator: [{name: a, namespace: default, files: [logo.png]}]\n";
    for (kind, expected) in [
        ("Bucket", &[][..]),
        ("OCIRepository", &["`logo.png` is excluded"]),
    ] {
        let cluster = kustomization("app", "./app", &format!("{kind}/flux-system"), "");
        let repo = Repo::new(&[
            (CLUSTER, &cluster),
            ("app/kustomization.yaml", generator),
            ("app/logo.png", "a"),
        ]);
        assert_lines(&report(&repo, &[]).findings, expected);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_source_exists_once_it_is_given_as_the_finding_advises() {
    let repo = fleet(&kustomization("app", "./", "OCIRepository/by-hand", ""));
    let without = report(&repo, &[]);
    assert_lines(
        &without.findings,
        &["pass a local folder with `--source OCIRepository/flux-system/by-hand=DIR`"],
    );
    assert_lines(&without.warnings, &[]);
    assert_lines(
        &report(
            &repo,
            &["--source", "OCIRepository/flux-system/by-hand=app"],
        )
        .findings,
        &[],
    );
    // The Kustomizations in that folder are included.
    repo.write(
        "app/more.yaml",
        &kustomization("more", "./more", "GitRepository/flux-system", ""),
    );
    assert_lines(
        &report(
            &repo,
            &["--source", "OCIRepository/flux-system/by-hand=app"],
        )
        .warnings,
        &[],
    );
}
