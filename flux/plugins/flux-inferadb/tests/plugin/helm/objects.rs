//! The objects of a release, as helm-controller applies them.

use serde_json::{Value, json};

use super::{CRD, HOOKS, ROLE, built, kinds, repo, run, values};
use crate::repo::{helm, kustomization, object, release};

#[test]
#[ignore = "needs kustomize, helm"]
fn builds_the_objects_of_a_chart() {
    let helm = helm();
    let repo = repo("  values: {replicas: 3}\n");
    repo.write("charts/web/templates/role.yaml", ROLE);
    repo.write("charts/web/templates/hooks.yaml", HOOKS);
    repo.write(
        "charts/web/templates/thing.yaml",
        "apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: web}\n",
    );
    repo.write("charts/web/crds/thing.yaml", CRD);
    let release = built(&repo, &helm, &[]);
    assert_eq!(
        (release["namespace"].as_str(), release["name"].as_str()),
        (Some("team"), Some("web"))
    );
    // CustomResourceDefinitions come first and hooks last. Tests are not installed.
    assert_eq!(
        kinds(&release),
        [
            "CustomResourceDefinition/things.example.com",
            "ConfigMap/web",
            "ClusterRole/web",
            "Thing/web",
            "Job/migrate"
        ]
    );
    let origin =
        json!({"helm.toolkit.fluxcd.io/name": "web", "helm.toolkit.fluxcd.io/namespace": "team"});
    for object in release["objects"].as_array().unwrap() {
        for (key, value) in origin.as_object().unwrap() {
            assert_eq!(object["metadata"]["labels"][key], *value, "{object:#}");
        }
    }
    let map = object(&release, "ConfigMap", "web");
    assert_eq!(map["metadata"]["namespace"], "team");
    assert_eq!(map["metadata"]["labels"]["helm.sh/chart"], "web-1.2.3");
    assert_eq!(map["data"]["install"], "true");
    assert_eq!(
        values(&release),
        json!({"replicas": 3, "image": {"tag": "v1"}})
    );
    for (kind, name) in [("ClusterRole", "web"), ("Thing", "web")] {
        assert_eq!(
            object(&release, kind, name)["metadata"]["namespace"],
            Value::Null,
            "{kind}"
        );
    }
    // In YAML, they follow the release.
    let yaml = run(&repo, &helm, &["build"]).out;
    let (before, after) = yaml.split_once("# one: HelmRelease team/web\n").unwrap();
    assert!(before.contains("kind: HelmRelease"), "{before}");
    assert!(
        after.starts_with("apiVersion: apiextensions.k8s.io/v1\n"),
        "{after}"
    );
    let never = run(&repo, &helm, &["build", "--releases", "never"]);
    assert!(
        !never.out.contains("ClusterRole") && never.err.is_empty(),
        "{}{}",
        never.out,
        never.err
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn installs_crds_hooks_and_tests_as_configured() {
    let helm = helm();
    let repo = repo("  install: {crds: Skip, disableHooks: true}\n  test: {enable: true}\n");
    repo.write("charts/web/templates/hooks.yaml", HOOKS);
    repo.write("charts/web/crds/thing.yaml", CRD);
    assert_eq!(
        kinds(&built(&repo, &helm, &[])),
        ["ConfigMap/web", "Pod/check"]
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn shortens_long_release_names_like_flux() {
    let helm = helm();
    let repo = repo("  targetNamespace: elsewhere\n");
    let objects = built(&repo, &helm, &[]);
    let map = object(&objects, "ConfigMap", "elsewhere-web");
    assert_eq!(
        (&map["metadata"]["namespace"], &map["data"]["where"]),
        (&json!("elsewhere"), &json!("elsewhere"))
    );
    repo.write(
        "apps/web.yaml",
        &release("  releaseName: some-front-appended-namespace-release-with-a-very-long-name\n"),
    );
    let objects = built(&repo, &helm, &[]);
    // echo -n NAME | sha256sum
    assert_eq!(
        kinds(&objects),
        ["ConfigMap/some-front-appended-namespace-release-wi-b9152014cc9c"]
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn runs_post_renderers_in_order_and_then_adds_labels() {
    let helm = helm();
    let more = "  commonMetadata: {labels: {team: one, helm.toolkit.fluxcd.io/name: other}, annotations: {note: x}}
  postRenderers:
    - kustomize:
        patches:
          - target: {kind: Pod}
            patch: '[{\"op\": \"add\", \"path\": \"/metadata/labels\", \"value\": {\"step\": \"first\"}}]'
        images: [{name: a, newTag: '2'}]
    - kustomize:
        patches:
          - target: {kind: Pod, labelSelector: step=first}
            patch: '[{\"op\": \"replace\", \"path\": \"/metadata/labels/step\", \"value\": \"second\"}]'
";
    let repo = repo(more);
    repo.write(
        "charts/web/templates/a.yaml",
        "apiVersion: v1\nkind: Pod\nmetadata: {name: p}\n\
         spec: {containers: [{name: a, image: 'a:1'}]}\n",
    );
    repo.write("charts/web/templates/hooks.yaml", HOOKS);
    let objects = built(&repo, &helm, &[]);
    let pod = object(&objects, "Pod", "p");
    assert_eq!(
        pod["metadata"]["labels"],
        json!({"helm.toolkit.fluxcd.io/name": "web", "helm.toolkit.fluxcd.io/namespace": "team", "step": "second", "team": "one"})
    );
    assert_eq!(pod["metadata"]["annotations"], json!({"note": "x"}));
    assert_eq!(pod["spec"]["containers"][0]["image"], "a:2");
    let image = |release: &Value| {
        object(release, "Job", "migrate")["spec"]["template"]["spec"]["containers"][0]["image"]
            .clone()
    };
    assert_eq!(image(&objects), "a:2");
    repo.write(
        "apps/web.yaml",
        &release(&format!("  postRenderStrategy: nohooks\n{more}")),
    );
    assert_eq!(image(&built(&repo, &helm, &[])), "a:1");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn sets_the_capabilities_of_the_cluster() {
    let helm = helm();
    let repo = repo("");
    repo.write(
        "charts/web/templates/a.yaml",
        r#"apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data:
  version: "{{ .Capabilities.KubeVersion.Version }}"
  things: "{{ .Capabilities.APIVersions.Has "example.com/v1/Thing" }}"
  monitors: "{{ .Capabilities.APIVersions.Has "monitoring.coreos.com/v1" }}"
"#,
    );
    let capabilities = |arguments: &[&str]| {
        object(&built(&repo, &helm, arguments), "ConfigMap", "web")["data"].clone()
    };
    assert_eq!(
        capabilities(&[]),
        json!({"version": "v1.36.0", "things": "false", "monitors": "false"})
    );
    repo.write("apps/thing.yaml", CRD);
    let arguments = [
        "--kube-version",
        "1.34.2",
        "--api-versions",
        "monitoring.coreos.com/v1",
    ];
    assert_eq!(
        capabilities(&arguments),
        json!({"version": "v1.34.2", "things": "true", "monitors": "true"})
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn validate_checks_rendered_objects() {
    let helm = helm();
    let repo = repo("");
    repo.write(
        "theirs.yaml",
        "apiVersion: v1\nkind: Namespace\nmetadata: {name: team}\n",
    );
    repo.write(
        "apps/source.yaml",
        "apiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\n\
         metadata: {name: flux-system, namespace: flux-system}\n\
         spec: {interval: 1h, url: 'https://example.com/x'}\n",
    );
    repo.write(
        "charts/web/templates/pod.yaml",
        "apiVersion: v1\nkind: Pod\nmetadata: {name: p}\n\
         spec: {containers: [{name: a, image: a}]}\n",
    );
    assert_eq!(
        run(&repo, &helm, &["validate", "--vars", "theirs.yaml"]).code,
        0
    );
    let ran = run(
        &repo,
        &helm,
        &[
            "validate",
            "--strict",
            "--skip-rule=schema-missing",
            "--vars",
            "theirs.yaml",
            "--releases",
            "always",
        ],
    );
    assert_eq!(ran.code, 1, "{}", ran.err);
    assert_eq!(
        ran.out,
        "apps/web.yaml:1: image: Pod team/p: image `a` is not pinned. Add a tag other than \
         `latest`, or a digest. [one]\n"
    );
    // Waivers are annotations of the release.
    let waived = "metadata:\n  name: web\n  namespace: team\n  annotations: {waive.inferadb.com/image: the chart's}\n";
    repo.write(
        "apps/web.yaml",
        &release("").replace("metadata: {name: web, namespace: team}\n", waived),
    );
    let ran = run(
        &repo,
        &helm,
        &[
            "validate",
            "--strict",
            "--skip-rule=schema-missing",
            "--vars",
            "theirs.yaml",
            "--releases",
            "always",
        ],
    );
    assert_eq!((ran.code, ran.out.as_str()), (0, ""), "{}", ran.err);
    // A release that fails to render is a finding.
    repo.write("charts/web/templates/pod.yaml", "{{ fail \"no\" }}\n");
    let ran = run(
        &repo,
        &helm,
        &[
            "validate",
            "--strict",
            "--skip-rule=schema-missing",
            "--vars",
            "theirs.yaml",
            "--releases",
            "always",
        ],
    );
    assert!(
        ran.out
            .contains(": build: HelmRelease team/web: helm template failed:"),
        "{}",
        ran.out
    );
}

/// Compares the rendered Cilium chart with the manifests in the machine configuration, with which
/// clusters start.
#[test]
#[ignore = "needs kustomize, helm, charts"]
fn cilium_equals_the_manifests_in_the_machine_configuration() {
    let built = crate::repo::build_this_repository(&["prod-nyc1"]);
    let releases = kustomization(&built, "prod-nyc1", "controllers")["releases"]
        .as_array()
        .unwrap();
    let cilium = releases.iter().find(|one| one["name"] == "cilium").unwrap();
    assert!(cilium["objects"].is_array(), "{cilium:#}");
    let patch = std::fs::read_to_string(
        test_support::repository().join("terraform/talos/patches/common/cilium.yaml"),
    )
    .unwrap();
    let patch: serde_json::Value = serde_saphyr::from_str(&patch).unwrap();
    let manifests = patch["cluster"]["inlineManifests"][0]["contents"]
        .as_str()
        .unwrap();
    // Kubernetes reads a leading zero as octal, and this parser does not.
    let manifests = manifests.replace("Mode: 0400", "Mode: 0o400");
    let at_boot: Vec<serde_json::Value> = serde_saphyr::from_multiple(&manifests).unwrap();
    let from_flux = cilium["objects"].as_array().unwrap();
    assert_eq!(at_boot.len(), from_flux.len());
    assert!(at_boot.len() > 15, "only {} objects", at_boot.len());

    let id = |object: &serde_json::Value| {
        let metadata = &object["metadata"];
        json!([object["kind"], metadata["namespace"], metadata["name"]])
    };
    for object in &at_boot {
        let adopted = from_flux.iter().find(|other| id(other) == id(object));
        // Any difference restarts the pods. Flux adds the chart's digest to this label.
        let mut template = adopted.unwrap()["spec"]["template"].clone();
        if object["kind"] == "Deployment" {
            // Flux moves the operator to the control plane, which interrupts no traffic.
            let selector = template["spec"]["nodeSelector"].as_object_mut().unwrap();
            let role = selector.remove("node-role.kubernetes.io/control-plane");
            assert!(role.is_some(), "{selector:?}");
        }
        assert_eq!(template, object["spec"]["template"], "{}", id(object));
        assert!(template["metadata"]["labels"]["helm.sh/chart"].is_null());
    }
}

/// The machine configuration is rendered from the chart in Cilium's source, but Flux applies the
/// published chart. Cilium's release process sets these values in it (`Makefile.values`).
#[test]
#[ignore = "needs helm, charts"]
fn the_published_chart_of_cilium_renders_the_same_pods() {
    let digest = format!("sha256:{}", "1".repeat(64));
    let image = json!({ "useDigest": true, "digest": digest, "genericDigest": digest });
    let published = json!({ "image": image, "operator": { "image": image } });
    let folder = tempfile::tempdir().unwrap();
    let mut charts = test_support::folders::entries(&test_support::charts()).into_iter();
    let chart = charts.find(|path| path.to_string_lossy().contains("/cilium-"));
    let chart = chart.unwrap();
    let render = |defaults: serde_json::Value| {
        let file = folder.path().join("defaults.json");
        std::fs::write(&file, defaults.to_string()).unwrap();
        let output = std::process::Command::new(test_support::program("helm"))
            .current_dir(test_support::repository())
            .args(["template", "cilium"])
            .arg(&chart)
            .arg("--values")
            .arg(file)
            .args(["--values", "terraform/talos/cilium-values.yaml"])
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    let at_boot = render(json!({}));
    assert!(
        render(published) == at_boot,
        "Flux would restart the agents"
    );
    assert_eq!(at_boot.matches("\nkind: DaemonSet").count(), 1);
}
