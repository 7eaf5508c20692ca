//! Which Kustomizations are built, and in which clusters.

use serde_json::json;

use super::{config_map, flux};
use crate::repo::{Repo, kustomization, object};

#[test]
#[ignore = "needs kustomize"]
fn parents_patch_their_children() {
    let repo = Repo::new(&[
        ("clusters/one/apps.yaml", &flux("apps", "./nowhere", "")),
        (
            "clusters/one/kustomization.yaml",
            "resources: [apps.yaml]\npatches:\n- patch: |\n    - {op: replace, path: /spec/path, value: ./apps}\n  target: {kind: Kustomization}\n",
        ),
        ("apps/a.yaml", &config_map("a", "{x: y}")),
    ]);
    let built = repo.build(&[]);
    assert_eq!(
        object(kustomization(&built, "one", "apps"), "ConfigMap", "a")["data"],
        json!({"x": "y"})
    );
}

#[test]
#[ignore = "needs kustomize"]
fn parents_substitute_variables_in_their_children() {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!(
                "{}---\n{}",
                config_map("settings", "{TIER: gold}"),
                flux(
                    "layer",
                    "./layer",
                    "  postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}\n"
                )
            ),
        ),
        ("layer/apps.yaml", &flux("apps", "./apps/${TIER}", "")),
        ("apps/gold/a.yaml", &config_map("a", "{x: y}")),
    ]);
    let built = repo.build(&[]);
    assert_eq!(
        object(kustomization(&built, "one", "apps"), "ConfigMap", "a")["data"]["x"],
        "y"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn builds_kustomizations_that_kustomize_generates() {
    // No file contains the final path and name.
    let repo = Repo::new(&[
        (
            "clusters/one/kustomization.yaml",
            "resources: [child.yaml]\nnameSuffix: -made\nreplacements:\n- source: {kind: ConfigMap, name: where, fieldPath: data.path}\n  targets:\n  - select: {kind: Kustomization}\n    fieldPaths: [spec.path]\nconfigMapGenerator:\n- name: where\n  literals: [path=./apps]\n",
        ),
        (
            "clusters/one/child.yaml",
            &flux("child", "TO-BE-REPLACED", ""),
        ),
        ("apps/a.yaml", &config_map("a", "{x: y}")),
    ]);
    let built = repo.build(&[]);
    assert_eq!(
        object(kustomization(&built, "one", "child-made"), "ConfigMap", "a")["data"]["x"],
        "y"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn starts_with_the_flux_instance_and_its_patches() {
    let instance = "apiVersion: fluxcd.controlplane.io/v1\nkind: FluxInstance\nmetadata: {name: flux, namespace: flux-system}\nspec:\n  sync: {kind: OCIRepository, url: \"oci://x\", ref: latest, path: clusters/one}\n  kustomize:\n    patches:\n    - target: {kind: Kustomization, name: flux-system}\n      patch: |\n        - {op: add, path: /spec/postBuild, value: {substitute: {A: patched}}}\n    - target: {kind: Deployment}\n      patch: |\n        - {op: remove, path: /spec}\n";
    let repo = Repo::new(&[
        ("flux/clusters/one/flux-system/instance.yaml", instance),
        (
            "flux/clusters/one/kustomization.yaml",
            "resources: [a.yaml]\n",
        ),
        (
            "flux/clusters/one/a.yaml",
            &config_map("a", "{x: \"${A}\"}"),
        ),
    ]);
    // The artifact contains only the `flux` folder.
    let built = repo.build(&[]);
    assert_eq!(
        object(
            kustomization(&built, "one", "flux-system"),
            "ConfigMap",
            "a"
        )["data"]["x"],
        "patched"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn rejects_kustomizations_with_two_parents() {
    let child = flux("child", "./apps", "");
    let other = flux("child", "./apps", "  force: true\n");
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &format!("{}---\n{}", flux("a", "./a", ""), flux("b", "./b", "")),
        ),
        ("a/child.yaml", &child),
        ("b/child.yaml", &other),
        ("apps/a.yaml", &config_map("a", "{x: y}")),
    ]);
    let built = repo.build(&[]);
    let error = kustomization(&built, "one", "child")["error"]
        .as_str()
        .unwrap()
        .to_owned();
    assert_eq!(
        error,
        "Kustomization `flux-system/child` is created by both flux-system/a and flux-system/b. \
         Remove it from one of them."
    );
    // It does not matter which of two equal ones Flux applies last.
    repo.write("b/child.yaml", &child);
    assert_eq!(
        object(
            kustomization(&repo.build(&[]), "one", "child"),
            "ConfigMap",
            "a"
        )["data"]["x"],
        "y"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn leaves_out_suspended_kustomizations() {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &flux("apps", "./apps", "  suspend: true\n"),
        ),
        ("apps/a.yaml", &config_map("a", "{x: y}")),
    ]);
    let ran = repo.run(&["build"]);
    assert_eq!(ran.code, 0);
    assert!(
        !ran.out.contains("Kustomization flux-system/apps\n"),
        "{}",
        ran.out
    );
    assert_eq!(
        ran.err,
        "note: one: Kustomization flux-system/apps is suspended, so its objects are not applied\n"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn an_invalid_file_only_fails_its_cluster() {
    let repo = Repo::new(&[
        (
            "clusters/bad/a.yaml",
            "apiVersion: source.toolkit.fluxcd.io/v1\n b: [\n",
        ),
        ("clusters/good/a.yaml", &config_map("a", "{x: y}")),
    ]);
    let ran = repo.run(&["build"]);
    assert_eq!(ran.code, 1);
    assert!(
        ran.err.starts_with(
            "error: bad: Kustomization flux-system/flux-system: clusters/bad/a.yaml:2: invalid \
             YAML: "
        ),
        "{}",
        ran.err
    );
    assert!(
        ran.out
            .starts_with("---\n# good: Kustomization flux-system/flux-system\n"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn rejects_clusters_that_sync_another_folder() {
    let sync = flux("flux-system", "./clusters/prd", "");
    let repo = Repo::new(&[
        ("clusters/one/flux-system/gotk-sync.yaml", &sync),
        ("clusters/two/a.yaml", &config_map("a", "{x: y}")),
        (
            "clusters/three/instance.yaml",
            "apiVersion: fluxcd.controlplane.io/v1\nkind: FluxInstance\nmetadata:\n  name: flux\n  namespace: flux-system\nspec:\n  sync:\n    kind: GitRepository\n    path: clusters/thre\n",
        ),
    ]);
    let ran = repo.run(&["build"]);
    assert_eq!(ran.code, 1);
    assert!(
        ran.err.contains(
            "clusters/one/flux-system/gotk-sync.yaml:7: the cluster syncs `./clusters/prd` \
             instead of its own folder. Set the path to `clusters/one`"
        ),
        "{}",
        ran.err
    );
    assert!(
        ran.err
            .contains("clusters/three/instance.yaml:9: the cluster syncs `clusters/thre`"),
        "{}",
        ran.err
    );
    assert!(
        ran.out
            .contains("# two: Kustomization flux-system/flux-system"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn rejects_unknown_clusters() {
    let repo = Repo::new(&[("clusters/one/all.yaml", &config_map("a", "{x: y}"))]);
    let ran = repo.run(&["build", "tow"]);
    assert_eq!(
        (ran.code, ran.err.trim()),
        (2, "error: unknown cluster `tow`. Available: one.")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn clusters_can_be_selected_by_path() {
    let repo = Repo::new(&[
        ("clusters/one/a.yaml", &config_map("a", "{x: y}")),
        ("clusters/two/a.yaml", &config_map("b", "{x: y}")),
    ]);
    for arguments in [
        &["one"] as &[&str],
        &["one/"],
        &["clusters/one"],
        &["./clusters/one/"],
        &["--clusters", "./clusters/", "one"],
    ] {
        let ran = repo.run(&[&["build"], arguments].concat());
        assert!(
            ran.code == 0 && ran.out.contains("# one:") && !ran.out.contains("# two:"),
            "{arguments:?}: {}{}",
            ran.err,
            ran.out
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn rejects_folders_without_a_repository() {
    let repo = Repo::new(&[("some/file", "")]);
    let ran = repo.run(&["build"]);
    assert!(
        ran.code == 2
            && ran
                .err
                .contains("is not a repository, and has no folder of clusters"),
        "{}",
        ran.err
    );
}
