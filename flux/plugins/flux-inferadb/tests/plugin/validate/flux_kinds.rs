//! Typos in Flux's kinds and removed API versions are findings without schemas.

use super::manifests::{
    CLUSTER, STRICT, app, assert_lines, config_map, fleet, git, manifest, report,
};

#[test]
#[ignore = "needs kustomize"]
fn reports_fields_that_the_api_server_refuses() {
    let release = |more: &str| {
        let spec = format!(
            "interval: 1h, chart: {{spec: {{chart: app, sourceRef: {{kind: GitRepository, name: \
             flux-system}}}}}}, {more}"
        );
        manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", "web", &spec)
    };
    let repo = fleet("");
    for (manifest, expected) in [
        (
            app("dependOn: [{name: database}]").replace("prune: true, ", ""),
            &[
                "`spec.dependOn` is an unknown field. Did you mean `dependsOn`?",
                "`spec.prune` is required",
            ][..],
        ),
        (
            app("").replace("prune", "Prune"),
            &["`spec.Prune` is an unknown field. Did you mean `prune`?"],
        ),
        (
            app("").replace("prune: true", "prune: null"),
            &["`spec.prune` is required"],
        ),
        (
            app("wait: \"true\""),
            &["`spec.wait` must be `true` or `false`"],
        ),
        (app("timeout: 1d"), &["`spec.timeout` must be a duration"]),
        (
            app("healthChecks: {name: a}"),
            &["`spec.healthChecks` must be a list"],
        ),
        (
            app("postBuild: {substitute: {A: 1}}"),
            &["`spec.postBuild.substitute.A` must be a string"],
        ),
        (
            app("deletionPolicy: orphan"),
            &["`spec.deletionPolicy` must be one of `MirrorPrune`,"],
        ),
        (
            app("") + "suspend: true\n",
            &[":6: schema: `suspend` is an unknown field. Remove it, or correct its indentation."],
        ),
        (
            app("").replace("metadata: {", "metadata: {label: {}, "),
            &["Did you mean `labels`?"],
        ),
        (
            app("").replace("kind: Kustomization", "kind: Kustomisation"),
            &["Did you mean `Kustomization`?"],
        ),
        (
            app("").replace("io/v1", "io/v2"),
            &["Use `kustomize.toolkit.fluxcd.io/v1`."],
        ),
        (
            app("").replace("toolkit", "tookit"),
            &["Use `kustomize.toolkit.fluxcd.io/v1`."],
        ),
        (
            release("").replace("helm.toolkit", "source.toolkit"),
            &["Use `helm.toolkit.fluxcd.io/v2`."],
        ),
        (
            release("install: {remediation: {retry: 3}}"),
            &["`spec.install.remediation.retry` is an unknown field"],
        ),
        (
            release("values: {any: {thing: 1}}, install: {remediation: {retries: -1}}"),
            &[],
        ),
        (
            git("other", "other", "").replace("https://git.example.com/", "git@example.com:"),
            &["`spec.url` must match"],
        ),
        (
            manifest(
                "fluxcd.controlplane.io/v1",
                "ResourceSet",
                "a",
                "resource: []",
            ),
            &["Did you mean `resources`?"],
        ),
        (
            manifest(
                "infra.contrib.fluxcd.io/v1alpha2",
                "Terraform",
                "a",
                "anything: 1",
            ),
            &[],
        ),
    ] {
        repo.write(CLUSTER, &manifest);
        assert_lines(&report(&repo, &[]).findings, expected);
    }
}

fn instance(version: &str) -> String {
    manifest(
        "fluxcd.controlplane.io/v1",
        "FluxInstance",
        "flux",
        &format!("distribution: {{version: {version}, registry: ghcr.io/fluxcd}}"),
    )
}

#[test]
#[ignore = "needs kustomize"]
fn a_newer_flux_may_have_more_fields() {
    let report = report(&fleet(&(app("future: true") + &instance("2.99.x"))), &[]);
    assert_lines(&report.findings, &[]);
    assert_lines(&report.warnings, &["The cluster has a newer Flux"]);
}

#[test]
#[ignore = "needs kustomize"]
fn the_flux_of_the_cluster_decides_what_is_removed() {
    let old = app("").replace("io/v1", "io/v1beta2");
    let policy = manifest("image.toolkit.fluxcd.io/v1beta2", "ImagePolicy", "a", "");
    let repo = fleet("");
    for (manifests, expected) in [
        (
            old.clone(),
            &[
                "v1beta2` was removed in Flux 2.8. Use `kustomize.toolkit.fluxcd.io/v1`. If the \
                 cluster has an older",
            ][..],
        ),
        (
            old.clone() + &instance("2.8.x"),
            &["was removed in Flux 2.8"],
        ),
        (policy.clone() + &instance("2.8.x"), &[]),
        (policy + &instance("2.x"), &["was removed in Flux 2.9"]),
        (old + &instance("2.7.5"), &[]),
    ] {
        repo.write(CLUSTER, &manifests);
        assert_lines(&report(&repo, &[]).findings, expected);
    }
    assert_lines(&report(&repo, &STRICT).findings, &["is deprecated"]);
}

#[test]
#[ignore = "needs kustomize"]
fn the_definition_in_the_cluster_decides_what_is_served() {
    let definition = |version: &str| {
        let versions = format!(
            "[{{name: {version}, served: true, schema: {{openAPIV3Schema: \
             {{x-kubernetes-preserve-unknown-fields: true}}}}}}]"
        );
        let spec = format!(
            "group: external-secrets.io, names: {{kind: ExternalSecret}}, scope: Namespaced, \
             versions: {versions}"
        );
        manifest(
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            "a",
            &spec,
        )
    };
    let secret = manifest("external-secrets.io/v1beta1", "ExternalSecret", "a", "");
    assert_lines(
        &report(&fleet(&(definition("v1") + &secret)), &[]).findings,
        &["only serves v1"],
    );
    assert_lines(
        &report(&fleet(&(definition("v1beta1") + &secret)), &[]).findings,
        &[],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn the_kubernetes_of_the_cluster_decides_what_is_removed() {
    let objects = [
        manifest("apps/v1beta2", "Deployment", "a", ""),
        manifest(
            "flowcontrol.apiserver.k8s.io/v1beta3",
            "FlowSchema",
            "a",
            "",
        ),
        config_map("b", ""),
    ];
    let repo = fleet(&objects.concat());
    assert_lines(
        &report(&repo, &[]).findings,
        &[
            "removed in Kubernetes 1.16. Use `apps/v1`.",
            "removed in Kubernetes 1.32",
        ],
    );
    repo.write(
        ".flux-inferadb.yaml",
        "schemas: {kubernetes: {a: \"1.31\"}}\n",
    );
    assert_lines(
        &report(&repo, &[]).findings,
        &["removed in Kubernetes 1.16"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn groups_that_flux_does_not_have_are_findings_unless_the_summary_says_otherwise() {
    let object = |version: &str, kind: &str| {
        format!(
            "{{apiVersion: {version}, kind: {kind}, metadata: {{name: a, namespace: default}}}}"
        )
    };
    let repo = crate::repo::Repo::new(&[
        ("clusters/one/apps.yaml", crate::repo::APPS),
        (
            "apps/a.yaml",
            &object("kustomize.toolkit.flux.io/v1", "Kustomization"),
        ),
        ("apps/b.yaml", &object("helm.fluxcd.io/v1", "HelmRelease")),
    ]);
    let ran = repo.run(&["validate"]);
    assert!(
        ran.out.contains("apps/a.yaml:1: schema: ")
            && ran.out.contains("apps/b.yaml:1: deprecated-api: "),
        "{ran:?}"
    );
    repo.write(".flux-inferadb.yaml", "skip-rules: [schema]\n");
    let ran = repo.run(&["validate"]);
    assert!(
        ran.err.contains("\n  `skip-rules` turns off schema"),
        "{ran:?}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn says_what_flux_drops_and_which_submodules_are_not_read() {
    let source = "{apiVersion: source.toolkit.fluxcd.io/v1, kind: GitRepository, metadata: \
                  {name: flux-system, namespace: flux-system}, spec: {interval: 1h, url: \
                  'https://example.com/a', recurseSubmodules: true}}";
    let root = crate::repo::APPS
        .replace("name: apps", "name: flux-system")
        .replace("./apps", "./clusters/one");
    let repo = crate::repo::Repo::new(&[
        (
            "clusters/one/flux-system/gotk-sync.yaml",
            &format!("{source}\n---\n{root}"),
        ),
        (
            "clusters/one/apps.yaml",
            &crate::repo::APPS.replace("toolkit.fluxcd.io/v1", "config.k8s.io/v1beta1"),
        ),
        (
            ".gitmodules",
            "[submodule \"team\"]\n\tpath = clusters/one/team\n",
        ),
    ]);
    let ran = repo.run(&["validate", "--not-checked"]);
    let parts = [
        "clusters/one/apps.yaml:1: kustomization: ",
        "the submodule `clusters/one/team` are not read",
    ];
    assert!(
        ran.code == 1 && parts.iter().all(|part| ran.out.contains(part)),
        "{ran:?}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn the_flux_of_the_cluster_decides_what_is_new() {
    let chart = "chart: {kind: OCIRepository, spec: {url: 'oci://a.example/b', ref: {tag: 1.0.0}}}";
    let release = format!("interval: 1h, {chart}");
    let repo = fleet("");
    for object in [
        manifest(
            "notification.toolkit.fluxcd.io/v1",
            "Provider",
            "a",
            "type: zoom",
        ),
        manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", "a", &release),
    ] {
        let too_new = ["This needs Flux 2.10, but the cluster has 2.9"];
        for (version, expected) in [("2.10.x", &[][..]), ("2.9.x", &too_new)] {
            repo.write(CLUSTER, &format!("{object}{}", instance(version)));
            assert_lines(&report(&repo, &[]).findings, expected);
        }
    }
}
