//! Which Kustomization is the root of a cluster, and how Flux has changed it.

use serde_json::json;

use super::{config_map, flux, gotk_sync};
use crate::repo::{Repo, kustomization, object};

/// A FluxInstance in a manifest or in the values of its chart, with a patch for its root.
fn sync(indent: &str, path: &str, version: &str) -> String {
    [
        "sync:",
        "  kind: GitRepository",
        "  url: https://git.example.com/team/fleet",
        "  ref: refs/heads/main",
        &format!("  path: {path}"),
        "distribution:",
        &format!("  version: {version}"),
        "  registry: ghcr.io/fluxcd",
        "kustomize:",
        "  patches:",
        "    - target: {kind: Kustomization, name: flux-system}",
        "      patch: |",
        "        - {op: add, path: /spec/postBuild, value: {substitute: {ZONE: example.com}}}",
    ]
    .map(|line| format!("{indent}{line}\n"))
    .concat()
}

#[test]
#[ignore = "needs kustomize"]
fn the_root_is_the_kustomization_of_flux_bootstrap() {
    // Another repository, in which the cluster has the same path.
    let other = |path: &str| {
        gotk_sync(path)
            .replace("name: flux-system", "name: apps")
            .replace("team/fleet", "team/apps")
    };
    for (namespace, path) in [
        ("flux-system", "./staging"),
        ("flux-system", "./clusters/staging"),
        ("flux", "./clusters/staging"),
    ] {
        let in_namespace = |manifest: &str| manifest.replace("flux-system", namespace);
        let repo = Repo::new(&[
            (
                "clusters/staging/apps.yaml",
                &in_namespace(&other(path).replace("  path:", "  targetNamespace: shop\n  path:")),
            ),
            (
                &format!("clusters/staging/{namespace}/gotk-sync.yaml"),
                &in_namespace(&gotk_sync("./clusters/staging")),
            ),
            (
                "clusters/staging/limits.yaml",
                &config_map("limits", "{a: \"1\"}"),
            ),
        ]);
        let built = repo.build(&[]);
        let root = kustomization(&built, "staging", namespace);
        assert_eq!(
            object(root, "ConfigMap", "limits")["metadata"]["namespace"],
            "default"
        );
        let reason = kustomization(&built, "staging", "apps")["notRendered"]
            .as_str()
            .unwrap();
        assert!(
            reason.contains(&format!("GitRepository/{namespace}/apps")),
            "{reason}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn patches_beside_the_files_of_flux_bootstrap_change_the_root() {
    let patched = "resources: [gotk-sync.yaml]\npatches:\n  - target: {kind: Kustomization, name: flux-system}\n    patch: |\n      - {op: add, path: /spec/postBuild, value: {substitute: {ENVIRONMENT: staging}}}\n  - target: {kind: GitRepository, name: flux-system}\n    patch: |\n      - {op: add, path: /spec/ignore, value: ignored.yaml}\n";
    let repo = Repo::new(&[
        (
            "clusters/a/flux-system/gotk-sync.yaml",
            &gotk_sync("./clusters/a"),
        ),
        ("clusters/a/flux-system/kustomization.yaml", patched),
        (
            "clusters/a/settings.yaml",
            &config_map("settings", "{environment: \"${ENVIRONMENT}\"}"),
        ),
        (
            "clusters/a/ignored.yaml",
            &config_map("ignored", "{x: \"${UNKNOWN}\"}"),
        ),
    ]);
    let built = repo.build(&[]);
    let root = kustomization(&built, "a", "flux-system");
    assert_eq!(
        object(root, "ConfigMap", "settings")["data"],
        json!({"environment": "staging"})
    );
    assert_eq!(root["objects"].as_array().unwrap().len(), 3, "{root:#}");
}

#[test]
#[ignore = "needs kustomize"]
fn the_root_can_use_variables_that_it_applies_itself() {
    let root = flux(
        "flux-system",
        "./clusters/a",
        "  postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}\n",
    );
    let repo = Repo::new(&[
        ("clusters/a/flux-system/gotk-sync.yaml", &root),
        (
            "clusters/a/settings.yaml",
            &config_map("settings", "{TIER: gold}").replace("default", "flux-system"),
        ),
        ("clusters/a/b.yaml", &config_map("b", "{tier: \"${TIER}\"}")),
    ]);
    assert_eq!(
        object(
            kustomization(&repo.build(&[]), "a", "flux-system"),
            "ConfigMap",
            "b"
        )["data"]["tier"],
        "gold"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_kustomization_can_use_variables_that_it_applies_itself() {
    let from = "  postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}, {kind: Secret, \
                name: by-hand}]}\n";
    let repo = Repo::new(&[
        ("clusters/a/apps.yaml", &flux("apps", "./apps", from)),
        (
            "apps/settings.yaml",
            &config_map("settings", "{TIER: gold, HOST: \"${TIER}.example.com\"}")
                .replace("default", "flux-system"),
        ),
        (
            "apps/b.yaml",
            &config_map(
                "b",
                "{host: \"${HOST}\", token: \"${TOKEN}\", region: \"${REGION:=nyc1}\"}",
            ),
        ),
    ]);
    let built = repo.build(&[]);
    let data = &object(kustomization(&built, "a", "apps"), "ConfigMap", "b")["data"];
    assert_eq!(
        data,
        &json!({"host": "gold.example.com", "token": "placeholder", "region": "nyc1"})
    );
}

#[test]
#[ignore = "needs kustomize"]
fn reads_a_flux_instance_in_a_manifest_and_in_the_values_of_its_chart() {
    let release = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: flux-instance, namespace: flux-system}\nspec:\n  interval: 1h\n  chartRef: {kind: OCIRepository, name: flux-instance}\n";
    let instance = "apiVersion: fluxcd.controlplane.io/v1\nkind: FluxInstance\n\
                    metadata: {name: flux, namespace: flux-system}\nspec:\n";
    let set = "apiVersion: fluxcd.controlplane.io/v1\nkind: ResourceSet\nmetadata: {name: flux, namespace: flux-system}\nspec:\n  resources:\n    - apiVersion: fluxcd.controlplane.io/v1\n      kind: FluxInstance\n      metadata: {name: flux, namespace: flux-system}\n      spec:\n";
    for (file, content) in [
        (
            "kubernetes/apps/flux/release.yaml",
            format!(
                "{release}  values:\n    instance:\n{}",
                sync("      ", "kubernetes/flux/cluster", "2.x")
            ),
        ),
        (
            "kubernetes/apps/flux/values.yaml",
            format!(
                "instance:\n{}",
                sync("  ", "./kubernetes/flux/cluster", "2.x")
            ),
        ),
        (
            "kubernetes/apps/flux/config.yaml",
            format!(
                "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: flux}}\ndata:\n  values.yaml: |\n    instance:\n{}",
                sync("      ", "kubernetes/flux/cluster", "2.x")
            ),
        ),
        (
            "kubernetes/apps/flux/instance.yaml",
            format!("{instance}{}", sync("  ", "kubernetes/flux/cluster", "2.x")),
        ),
        (
            "kubernetes/apps/flux/set.yaml",
            format!(
                "{set}{}",
                sync("        ", "kubernetes/flux/cluster", "2.x")
            ),
        ),
    ] {
        let repo = Repo::new(&[
            (
                "kubernetes/flux/cluster/ks.yaml",
                &flux("cluster-apps", "./kubernetes/apps", ""),
            ),
            (
                "kubernetes/flux/cluster/zone.yaml",
                &config_map("zone", "{zone: \"${ZONE}\"}"),
            ),
            ("kubernetes/apps/a.yaml", &config_map("a", "{x: y}")),
            (
                "kubernetes/apps/kustomization.yaml",
                "resources: [a.yaml]\n",
            ),
            (file, &content),
        ]);
        repo.commit();
        for arguments in [&[] as &[&str], &["--clusters", "kubernetes/flux"]] {
            let built = repo.build(arguments);
            let zone = object(
                kustomization(&built, "cluster", "flux-system"),
                "ConfigMap",
                "zone",
            );
            assert_eq!(zone["data"]["zone"], "example.com", "{file}");
            object(
                kustomization(&built, "cluster", "cluster-apps"),
                "ConfigMap",
                "a",
            );
        }
    }
}

#[test]
#[ignore = "needs kustomize"]
fn an_overlay_can_change_the_flux_instance() {
    let instance = "apiVersion: fluxcd.controlplane.io/v1\nkind: FluxInstance\n\
                    metadata: {name: flux, namespace: flux-system}\nspec:\n";
    let overlay = |cluster: &str| {
        format!(
            "resources: [../base, zone.yaml]\npatches:\n  - target: {{kind: FluxInstance}}\n    patch: |\n      - {{op: replace, path: /spec/sync/path, value: clusters/{cluster}}}\n"
        )
    };
    let repo = Repo::new(&[
        (
            "clusters/base/flux.yaml",
            &format!("{instance}{}", sync("  ", "${CLUSTER}", "2.9.x")),
        ),
        (
            "clusters/base/kustomization.yaml",
            "resources: [flux.yaml]\n",
        ),
        ("clusters/a/kustomization.yaml", &overlay("a")),
        (
            "clusters/a/zone.yaml",
            &config_map("zone", "{zone: \"${ZONE}\"}"),
        ),
        ("clusters/b/kustomization.yaml", &overlay("b")),
        (
            "clusters/b/zone.yaml",
            &config_map("zone", "{zone: \"${ZONE}\"}"),
        ),
    ]);
    let built = repo.build(&[]);
    assert_eq!(built["clusters"].as_array().unwrap().len(), 2);
    for cluster in ["a", "b"] {
        let zone = object(
            kustomization(&built, cluster, "flux-system"),
            "ConfigMap",
            "zone",
        );
        assert_eq!(zone["data"]["zone"], "example.com");
    }
}

/// The script uses a variable that only the shell knows.
#[test]
#[ignore = "needs kustomize"]
fn the_version_of_flux_decides_about_unset_variables() {
    let instance = |version: &str, patches: &str| {
        format!(
            "apiVersion: fluxcd.controlplane.io/v1\nkind: FluxInstance\nmetadata: {{name: flux, namespace: flux-system}}\nspec:\n  distribution: {{version: \"{version}\", registry: ghcr.io/fluxcd}}\n  sync: {{kind: GitRepository, url: \"https://git.example.com/fleet\", ref: refs/heads/main, path: clusters/a}}\n{patches}"
        )
    };
    let gate = "  kustomize:\n    patches:\n      - target: {kind: Deployment, name: kustomize-controller}\n        patch: |\n          - op: add\n            path: /spec/template/spec/containers/0/args/-\n            value: --feature-gates=StrictPostBuildSubstitutions=false\n";
    let labels = |version: &str| {
        format!(
            "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: flux-system\n  labels: {{app.kubernetes.io/part-of: flux, app.kubernetes.io/version: {version}}}\n"
        )
    };
    let header = |version: &str| {
        format!(
            "---\n# This manifest was generated by flux. DO NOT EDIT.\n# Flux Version: {version}\n"
        )
    };
    for (file, content, is_lenient) in [
        ("flux-instance.yaml", instance("2.9.x", ""), false),
        ("flux-instance.yaml", instance("2.9.x", gate), true),
        ("flux-instance.yaml", instance("2.7.5", ""), true),
        ("gotk-components.yaml", labels("v2.9.5"), false),
        ("gotk-components.yaml", labels("v2.8.8"), true),
        ("gotk-components.yaml", header("v2.8.8"), true),
        ("gotk-components.yaml", String::new(), false),
        (
            "kustomization.yaml",
            gate.replace("  kustomize:\n", ""),
            true,
        ),
    ] {
        let repo = Repo::new(&[
            (&format!("clusters/a/flux-system/{file}"), &content),
            (
                "clusters/a/app.yaml",
                &flux("app", "./app", "  postBuild: {substitute: {A: b}}\n"),
            ),
            (
                "app/cm.yaml",
                &config_map("c", "{script: \"echo ${HOME}\"}"),
            ),
        ]);
        let ran = repo.run(&["build"]);
        if is_lenient {
            assert_eq!((ran.code, ran.err.as_str()), (0, ""), "{content}");
            assert!(
                ran.out.contains("script: 'echo '") || ran.out.contains("script: echo"),
                "{}",
                ran.out
            );
        } else {
            assert!(
                ran.code == 1 && ran.err.contains("variable `HOME` is not set"),
                "{content}{}",
                ran.err
            );
        }
    }
}

#[test]
#[ignore = "needs kustomize"]
fn any_kustomization_can_install_flux() {
    let instance = "apiVersion: fluxcd.controlplane.io/v1\nkind: FluxInstance\n\
                    metadata: {name: flux, namespace: flux-system}\n\
                    spec: {distribution: {version: 2.7.x}}\n";
    let chart = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: flux, namespace: flux-system}\nspec:\n  chartRef: {kind: OCIRepository, name: flux-instance}\n  values: {instance: {distribution: {version: 2.7.x}}}\n";
    for (file, content, more, code) in [
        ("clusters/a/flux.yaml", instance, "", 0),
        // Found only after the variables of `app` were substituted.
        ("flux/flux.yaml", instance, "", 0),
        ("flux/flux.yaml", chart, "", 0),
        (
            "flux/flux.yaml",
            instance,
            "  kubeConfig: {secretRef: {name: other-cluster}}\n",
            1,
        ),
    ] {
        let repo = Repo::new(&[
            (
                "clusters/a/app.yaml",
                &flux("app", "./app", "  postBuild: {substitute: {A: b}}\n"),
            ),
            (
                "app/cm.yaml",
                &config_map("c", "{script: \"echo ${HOME}\"}"),
            ),
            ("clusters/a/infra.yaml", &flux("infra", "./infra", "")),
            ("infra/flux.yaml", &flux("flux", "./flux", more)),
            ("flux/a.yaml", &config_map("a", "{x: y}")),
            (file, content),
        ]);
        let ran = repo.run(&["build"]);
        assert_eq!(ran.code, code, "{file}: {content}{}", ran.err);
    }
}
