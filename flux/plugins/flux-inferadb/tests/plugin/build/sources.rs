//! Sources that are this repository, or parts of it.

use crate::repo::{Repo, kustomization, object};
use serde_json::{Value, json};

fn config_map(name: &str) -> String {
    format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, namespace: default}}\n")
}

/// Returns a Kustomization that uses the source `KIND/NAME`.
fn flux(name: &str, path: &str, source: &str) -> String {
    let (kind, source) = source.split_once('/').unwrap();
    format!(
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: {name}, namespace: flux-system}}\n\
         spec: {{interval: 1h, path: {path}, prune: true, sourceRef: {{kind: {kind}, name: {source}}}}}\n"
    )
}

fn names(kustomization: &Value) -> Vec<&str> {
    let objects = kustomization["objects"]
        .as_array()
        .unwrap_or_else(|| panic!("{kustomization:#}"));
    objects
        .iter()
        .map(|object| object["metadata"]["name"].as_str().unwrap())
        .collect()
}

const INSTANCE: &str = "apiVersion: fluxcd.controlplane.io/v1
kind: FluxInstance
metadata: {name: flux, namespace: flux-system}
spec:
  distribution: {version: 2.9.x, registry: ghcr.io/fluxcd}
  sync: {kind: GitRepository, url: \"https://git.example.com/team/fleet.git\", ref: refs/heads/main, path: clusters/one}
";

#[test]
#[ignore = "needs kustomize"]
fn recognizes_this_repository_under_another_name() {
    let source = |name: &str, spec: &str| {
        format!(
            "---\napiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\n\
             metadata: {{name: {name}, namespace: flux-system}}\nspec: {{interval: 1m, {spec}}}\n"
        )
    };
    let repo = Repo::new(&[
        ("clusters/one/instance.yaml", INSTANCE),
        // The definition of the source is in another Kustomization, which is built later.
        (
            "clusters/one/apps.yaml",
            &[
                flux("blue", "./blue", "GitRepository/fleet"),
                flux("stable", "./blue", "GitRepository/stable"),
                flux("other", "./blue", "GitRepository/other"),
                flux("sources", "./sources", "GitRepository/flux-system"),
            ]
            .concat(),
        ),
        (
            "sources/all.yaml",
            &[
                source(
                    "fleet",
                    "url: \"ssh://git@git.example.com/team/fleet\", ref: {branch: main}",
                ),
                source(
                    "stable",
                    "url: \"https://git.example.com/team/fleet.git\", ref: {tag: v1}",
                ),
                source("other", "url: \"https://git.example.com/team/other.git\""),
            ]
            .concat(),
        ),
        ("blue/a.yaml", &config_map("a")),
    ]);
    let ran = repo.run(&["build", "--output", "json"]);
    let built: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(names(kustomization(&built, "one", "blue")), ["a"]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    assert_eq!(
        ran.err,
        "note: one: Kustomization flux-system/other is not rendered: its source GitRepository/flux-system/other is `https://git.example.com/team/other.git`. Pass `--download`, or a local folder with `--source GitRepository/flux-system/other=DIR`.
note: one: Kustomization flux-system/stable is not rendered: its source GitRepository/flux-system/stable is another revision of this repository. Pass `--download`, or a local folder with `--source GitRepository/flux-system/stable=DIR`.
"
    );
    let validated = repo.run(&["validate"]);
    assert_eq!(
        (validated.code, validated.out.as_str()),
        (0, ""),
        "{}",
        validated.err
    );
    assert!(
        validated.err.contains("3 objects not fully checked"),
        "{}",
        validated.err
    );
    let strict = repo.run(&["validate", "--strict"]);
    assert!(
        strict.out.contains(
            "clusters/one/apps.yaml:12: offline: Kustomization \
             flux-system/other: "
        ),
        "{}",
        strict.out
    );
}

#[test]
#[ignore = "needs kustomize"]
fn builds_external_artifacts() {
    let generator = "apiVersion: source.extensions.fluxcd.io/v1beta1
kind: ArtifactGenerator
metadata: {name: fleet, namespace: flux-system}
spec:
  sources: [{alias: repo, kind: GitRepository, name: flux-system}]
  artifacts:
    - name: apps
      copy:
        - {from: \"@repo/apps/**\", to: \"@artifact/\", exclude: [\"*.skip.yaml\", \"old/**\"]}
        - {from: \"@repo/values/one.yaml\", to: \"@artifact/blue/values.yaml\"}
        - {from: \"@repo/values/two.yaml\", to: \"@artifact/blue/values.yaml\", strategy: Merge}
    - name: folder
      copy: [{from: \"@repo/apps/blue/\", to: \"@artifact/copy/\"}, {from: \"@repo/apps/blue/a.yaml\", to: \"@artifact/copy/\"}]
";
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &[
                generator,
                &flux("apps", "./", "ExternalArtifact/apps"),
                &flux("folder", "./copy", "ExternalArtifact/folder"),
            ]
            .concat(),
        ),
        ("apps/blue/a.yaml", &config_map("a")),
        ("apps/blue/b.skip.yaml", &config_map("b")),
        ("apps/old/c.yaml", &config_map("c")),
        (
            "apps/kustomization.yaml",
            "resources: [blue/a.yaml]\nconfigMapGenerator:\n\
             - {name: values, namespace: default, files: [blue/values.yaml], options: {disableNameSuffixHash: true}}\n",
        ),
        ("values/one.yaml", "a: {b: 1, c: [1]}\n"),
        ("values/two.yaml", "a: {c: [2]}\n"),
    ]);
    let built = repo.build(&[]);
    let apps = kustomization(&built, "one", "apps");
    assert_eq!(names(apps), ["a", "values"]);
    assert_eq!(
        object(apps, "ConfigMap", "values")["data"],
        json!({"values.yaml": "a:\n  b: 1\n  c:\n  - 2\n"})
    );
    // The folder itself is copied, and then the file next to it. Both define the same object.
    let error = kustomization(&built, "one", "folder")["error"]
        .as_str()
        .unwrap();
    assert!(
        error.contains("may not add resource with an already registered id"),
        "{error}"
    );
    // Findings are in the files that were copied.
    repo.write(
        "apps/blue/a.yaml",
        &config_map("a").replace("default", "nowhere"),
    );
    repo.write(
        "clusters/one/all.yaml",
        &[generator, &flux("apps", "./", "ExternalArtifact/apps")].concat(),
    );
    let ran = repo.run(&["validate", "--strict"]);
    let is_expected = ran
        .out
        .starts_with("apps/blue/a.yaml:3: namespace: ConfigMap nowhere/a: ")
        && ran.out.lines().count() == 1;
    assert!(is_expected, "{}{}", ran.out, ran.err);
}

#[test]
#[ignore = "needs kustomize"]
fn builds_an_external_artifact_for_each_folder() {
    let generator = "apiVersion: source.extensions.fluxcd.io/v1beta1
kind: ArtifactGenerator
metadata: {name: fleet, namespace: flux-system}
spec:
  sources: [{alias: repo, kind: GitRepository, name: flux-system}]
  pathPattern: \"@repo/apps/{app}\"
  artifacts:
    - name: \"app-{app}\"
      copy: [{from: \"@repo/apps/{app}/**\", to: \"@artifact/\"}]
";
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &[
                generator,
                &flux("blue", "./", "ExternalArtifact/app-blue"),
                &flux("none", "./", "ExternalArtifact/app-none"),
            ]
            .concat(),
        ),
        ("apps/Blue/a.yaml", &config_map("a")),
    ]);
    let built = repo.build(&[]);
    assert_eq!(names(kustomization(&built, "one", "blue")), ["a"]);
    let error = kustomization(&built, "one", "none")["error"]
        .as_str()
        .unwrap();
    assert!(
        error.starts_with("source ExternalArtifact/flux-system/app-none does not exist."),
        "{error}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn own_patterns_replace_the_default_ones() {
    let repo = Repo::new(&[
        (
            "clusters/one/kustomization.yaml",
            "configMapGenerator:\n- {name: icons, namespace: default, files: [logo.png]}\n",
        ),
        ("clusters/one/logo.png", "not really a picture\n"),
    ]);
    let ran = repo.run(&["build"]);
    assert!(
        ran.code == 1
            && ran
                .err
                .contains("clusters/one/kustomization.yaml:2: `logo.png` is excluded from"),
        "{}",
        ran.err
    );
    repo.write(".sourceignore", "/docs/\n");
    let built = repo.build(&[]);
    let objects = kustomization(&built, "one", "flux-system")["objects"]
        .as_array()
        .unwrap();
    assert_eq!(
        objects[0]["data"],
        json!({"logo.png": "not really a picture\n"})
    );
}

#[test]
#[ignore = "needs kustomize"]
fn rejects_sources_in_other_namespaces_if_the_cluster_forbids_them() {
    let tenant = flux("blue", "./blue", "GitRepository/flux-system")
        .replace("namespace: flux-system", "namespace: blue")
        .replace(
            "name: flux-system}",
            "name: flux-system, namespace: flux-system}",
        );
    let repo = Repo::new(&[
        ("clusters/one/instance.yaml", INSTANCE),
        (
            "clusters/one/tenant.yaml",
            &format!("apiVersion: v1\nkind: Namespace\nmetadata: {{name: blue}}\n{tenant}"),
        ),
        ("blue/a.yaml", &config_map("a")),
    ]);
    assert_eq!(repo.run(&["validate"]).code, 0);
    repo.write(
        "clusters/one/instance.yaml",
        &INSTANCE.replace("  sync:", "  cluster: {multitenant: true}\n  sync:"),
    );
    let finding = "clusters/one/tenant.yaml:8: build: Kustomization \
                   blue/blue: source GitRepository/flux-system/flux-system is in another \
                   namespace, and this cluster forbids such references. Use a source in the \
                   namespace `blue`. [one]\n";
    assert_eq!(repo.run(&["validate"]).out, finding);
    // The same option, set in other ways and places.
    let multitenant = INSTANCE.replace("  sync:", "  cluster: {multitenant: true}\n  sync:");
    let patches = |target: &str| {
        format!(
            "patches: [{{target: {{kind: Deployment, name: \"{target}\"}}, patch: \"- {{op: add, \
             path: /spec/template/spec/containers/0/args/-, value: \
             --no-cross-namespace-refs=true}}\"}}]"
        )
    };
    let chart = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: flux, namespace: flux-system}\nspec:\n  interval: 1h\n  chart: {spec: {chart: flux-instance, sourceRef: {kind: GitRepository, name: flux-system}}}\n  values: {instance: {cluster: {multitenant: true}}}\n";
    repo.remove("clusters/one/instance.yaml");
    for (file, content, expected) in [
        ("terraform/instance.yaml", multitenant, finding),
        ("clusters/one/chart.yaml", chart.to_owned(), finding),
        (
            "clusters/one/instance.yaml",
            format!(
                "{INSTANCE}  kustomize: {{{}}}\n",
                patches("(helm|kustomize)-controller")
            ),
            finding,
        ),
        (
            "clusters/one/instance.yaml",
            format!(
                "{INSTANCE}  kustomize: {{{}}}\n",
                patches("notification-controller")
            ),
            "",
        ),
        // Before `flux bootstrap` has written the controllers.
        (
            "clusters/one/kustomization.yaml",
            format!(
                "resources: [tenant.yaml]\n{}\n",
                patches("kustomize-controller")
            ),
            finding,
        ),
    ] {
        repo.write(file, &content);
        assert_eq!(
            repo.run(&["validate", "--skip-rule=chart-path"]).out,
            expected,
            "{content}"
        );
        repo.remove(file);
    }
    repo.write(
        "clusters/one/instance.yaml",
        "apiVersion: apps/v1\nkind: Deployment\n\
         metadata: {name: kustomize-controller, namespace: flux-system}\n\
         spec: {selector: {matchLabels: {app: a}}, template: {metadata: {labels: {app: a}}, \
         spec: {containers: [{name: manager, image: a, args: [--no-cross-namespace-refs=true]}]}}}\n",
    );
    assert_eq!(repo.run(&["validate"]).out, finding);
    let release = "---\napiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: web, namespace: blue}\nspec:\n  chart: {spec: {chart: web, version: 1.0.0, sourceRef: {kind: GitRepository, name: flux-system, namespace: flux-system}}}\n  interval: 1h\n";
    repo.write(
        "clusters/one/tenant.yaml",
        &format!("apiVersion: v1\nkind: Namespace\nmetadata: {{name: blue}}\n{release}"),
    );
    let out = repo.run(&["validate", "--skip-rule=chart-path"]).out;
    assert!(
        out.starts_with(
            "clusters/one/tenant.yaml:9: source: HelmRelease blue/web: \
             GitRepository `flux-system/flux-system` is in another namespace"
        ),
        "{out}"
    );
    let alert = "apiVersion: notification.toolkit.fluxcd.io/v1beta3\nkind: Alert\nmetadata: {name: a, namespace: blue}\nspec:\n  eventSources:\n  - {kind: HelmRelease, name: a, namespace: blue}\n  - {kind: HelmRelease, name: a, namespace: green}\n  providerRef: {name: a}\n";
    repo.write("clusters/one/tenant.yaml", alert);
    let out = repo.run(&["validate"]).out;
    assert!(
        out.starts_with("clusters/one/tenant.yaml:7: source: Alert") && out.lines().count() == 1,
        "{out}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn builds_the_rest_without_remote_files() {
    let file = "resources: [a.yaml, \"https://git.example.com/crds.yaml\", \"github.com/team/base?ref=v1\"]
generatorOptions: {disableNameSuffixHash: true}
configMapGenerator:
- name: boards
  namespace: default
  files: [\"a.json=https://git.example.com/boards/a.json\"]
";
    let repo = Repo::new(&[
        ("clusters/one/kustomization.yaml", file),
        ("clusters/one/a.yaml", &config_map("a")),
    ]);
    let ran = repo.run(&["build"]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    for (line, reference) in [
        (1, "https://git.example.com/crds.yaml"),
        (1, "github.com/team/base?ref=v1"),
        (6, "https://git.example.com/boards/a.json"),
    ] {
        let note = format!(
            "clusters/one/kustomization.yaml:{line}: `{reference}` is remote. Pass `--download`"
        );
        assert!(ran.err.contains(&note), "{}", ran.err);
    }
    let built = repo.build(&[]);
    let root = kustomization(&built, "one", "flux-system");
    assert_eq!(names(root), ["a", "boards"]);
    assert_eq!(
        root["objects"][1]["data"],
        json!({"a.json": "# https://git.example.com/boards/a.json\n"})
    );
    // What a remote file contains is unknown.
    repo.commit();
    repo.write(
        "clusters/one/kustomization.yaml",
        &file.replace("a.yaml, ", "").replace("crds.yaml", "a.yaml"),
    );
    let diff = repo.run(&["diff", "HEAD"]).out;
    assert!(
        diff.contains("1 object") && !diff.contains("deleted"),
        "{diff}"
    );
    repo.write(
        "clusters/one/kustomization.yaml",
        "resources: [\"https://git.example.com/crds.yaml\"]\n",
    );
    assert_eq!(repo.run(&["build"]).code, 1, "an empty cluster");
}
