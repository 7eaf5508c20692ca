//! Errors of `build` name the file to fix, and say how.

use crate::repo::{APPS as ROOT, Repo, kustomization, object};

const CONFIG_MAP: &str =
    "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: default}\n";

#[test]
#[ignore = "needs kustomize"]
fn transformers_do_not_put_the_blame_on_other_files() {
    let repo = Repo::new(&[
        ("automation/lamp.yaml", "light: !include ./common.yaml\n"),
        (
            "clusters/one/kustomization.yaml",
            "resources: [volume.yaml]\ntransformers: [labels.yaml]\n",
        ),
        (
            "clusters/one/labels.yaml",
            "apiVersion: builtin\nkind: LabelTransformer\nmetadata: {name: labels}\n\
             labels: {team: blue}\nfieldSpecs: [{path: metadata/labels, create: true}]\n",
        ),
        (
            "clusters/one/volume.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c, namespace: default}\ndata:\n  a: *nowhere\n",
        ),
    ]);
    let ran = repo.run(&["build"]);
    assert!(
        ran.err
            .contains("clusters/one/volume.yaml:5: invalid YAML: "),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn advises_to_quote_the_value_of_a_variable() {
    let repo = Repo::new(&[
        (
            "clusters/one/apps.yaml",
            &format!(
                "{ROOT}  postBuild:\n    substitute:\n      TEAM: blue\n      OWNER: '@team'\n"
            ),
        ),
        (
            "apps/a.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: default}\ndata:\n  team: \"${TEAM}\"\n  owner: \"${OWNER}\"\n",
        ),
    ]);
    let ran = repo.run(&["build"]);
    assert!(
        ran.err.starts_with(
            "error: one: Kustomization flux-system/apps (clusters/one/apps.yaml:12): post build \
             failed for `ConfigMap default/a`: invalid YAML after substitution: "
        ),
        "{}",
        ran.err
    );
    assert!(
        ran.err.ends_with(
            "Include quotes in the variable's value, as in `OWNER: '\"VALUE\"'`. Quoting \
             `${OWNER}` in the manifest does not help, because Kustomize removes those quotes.\n"
        ),
        "{}",
        ran.err
    );
    // The advice works.
    repo.write(
        "clusters/one/apps.yaml",
        &format!(
            "{ROOT}  postBuild:\n    substitute:\n      TEAM: blue\n      OWNER: '\"@team\"'\n"
        ),
    );
    let built = repo.build(&[]);
    assert_eq!(
        object(kustomization(&built, "one", "apps"), "ConfigMap", "a")["data"]["owner"],
        "@team"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn locates_the_definition_of_an_invalid_variable() {
    let repo = Repo::new(&[
        (
            "clusters/one/apps.yaml",
            &format!("{ROOT}  postBuild:\n    substitute:\n      MY-TEAM: blue\n"),
        ),
        ("apps/a.yaml", CONFIG_MAP),
    ]);
    let ran = repo.run(&["build"]);
    let error = "(clusters/one/apps.yaml:11): post build failed for `ConfigMap default/a`: \
                 invalid variable name `MY-TEAM`.";
    assert!(ran.err.contains(error), "{}", ran.err);
}

#[test]
#[ignore = "needs kustomize"]
fn omits_the_attempt_to_read_a_duplicate_resource_as_a_folder() {
    let id = "may not add resource with an already registered id: ConfigMap.v1.[noGrp]/a.default";
    for (resources, error) in [
        (
            "  - a.yaml\n  - a.yaml\n",
            format!("apps/kustomization.yaml:3: kustomize build failed: a.yaml: {id}\n"),
        ),
        (
            "  - a.yaml\n  - more\n",
            format!("apps/more/a.yaml:1: kustomize build failed: {id}\n"),
        ),
    ] {
        let repo = Repo::new(&[
            ("clusters/one/apps.yaml", ROOT),
            (
                "apps/kustomization.yaml",
                &format!("resources:\n{resources}"),
            ),
            ("apps/a.yaml", CONFIG_MAP),
            ("apps/more/kustomization.yaml", "resources: [a.yaml]\n"),
            ("apps/more/a.yaml", CONFIG_MAP),
        ]);
        let ran = repo.run(&["build"]);
        assert_eq!(
            ran.err,
            format!("error: one: Kustomization flux-system/apps: {error}")
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_secret_without_data_stays_without() {
    let token = "apiVersion: v1\nkind: Secret\n\
                 metadata: {name: viewer, namespace: default, annotations: {kubernetes.io/service-account.name: viewer}}\n\
                 type: kubernetes.io/service-account-token\n";
    let repo = Repo::new(&[
        (
            "clusters/one/apps.yaml",
            &format!("{ROOT}  decryption: {{provider: sops}}\n"),
        ),
        ("apps/a.yaml", token),
    ]);
    let built = repo.build(&[]);
    let secret = object(kustomization(&built, "one", "apps"), "Secret", "viewer")
        .as_object()
        .unwrap();
    assert!(!secret.contains_key("data"), "{secret:?}");
}

#[test]
#[ignore = "needs kustomize"]
fn locates_a_component_among_resources() {
    let repo = Repo::new(&[
        ("clusters/one/apps.yaml", ROOT),
        (
            "apps/kustomization.yaml",
            "resources:\n  - a.yaml\n  - ../backup\n",
        ),
        ("apps/a.yaml", CONFIG_MAP),
        (
            "backup/kustomization.yaml",
            "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\nnamePrefix: a\n",
        ),
    ]);
    let error = "apps/kustomization.yaml:3: kustomize build failed: ../backup: expected kind != \
                 'Component' for path 'backup'\n";
    assert_eq!(
        repo.run(&["build"]).err,
        format!("error: one: Kustomization flux-system/apps: {error}")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn does_not_blame_the_users_of_a_source_whose_kustomization_fails() {
    let addons = ROOT
        .replace("name: apps", "name: addons")
        .replace("name: flux-system}", "name: addons}");
    let source = "apiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\n\
                  metadata: {name: addons, namespace: flux-system}\nspec: {url: \"${URL}\"}\n";
    let repo = Repo::new(&[
        ("clusters/one/addons.yaml", &addons),
        (
            "clusters/one/apps.yaml",
            &format!("{ROOT}  postBuild: {{substitute: {{OTHER: a}}}}\n"),
        ),
        ("apps/source.yaml", source),
    ]);
    let ran = repo.run(&["validate"]);
    assert!(
        ran.out.lines().count() == 1 && ran.out.contains("URL"),
        "{}",
        ran.out
    );
    assert!(
        ran.err.contains(
            "GitRepository/flux-system/addons is in Kustomization flux-system/apps, which fails"
        ),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn explains_the_crash_of_kustomize_for_a_comma() {
    let repo = Repo::new(&[
        ("clusters/one/apps.yaml", ROOT),
        (
            "apps/kustomization.yaml",
            "namespace: a, b\nresources: [a.yaml]\nconfigMapGenerator: [{name: b}]\n",
        ),
        ("apps/a.yaml", CONFIG_MAP),
    ]);
    let ran = repo.run(&["build"]);
    assert!(ran.err.contains("contains a comma"), "{ran:?}");
}
