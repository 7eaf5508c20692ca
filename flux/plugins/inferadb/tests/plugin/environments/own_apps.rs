//! Follows `docs/operate/own-apps.md`.

use serde_json::json;
use test_support::repository;

use super::user::User;

/// Writes the guide's files and runs its commands. Returns the output of the last one.
fn follow_guide(user: &User) -> String {
    let guide = std::fs::read_to_string(repository().join("docs/operate/own-apps.md")).unwrap();
    let mut output = String::new();
    for block in guide.split("```").skip(1).step_by(2) {
        let indent = block.rsplit('\n').next().unwrap();
        let block = block.replace(&format!("\n{indent}"), "\n");
        if let Some(file) = block.strip_prefix("yaml\n# ") {
            let (path, content) = file.split_once('\n').unwrap();
            user.repo.write(path, content);
        }
        for command in block.strip_prefix("console\n").unwrap_or_default().lines() {
            let command = command
                .strip_prefix("$ flux inferadb ")
                .unwrap()
                .replace('\'', "");
            match command.strip_prefix("init ") {
                Some(arguments) => output = user.init(arguments),
                None => output = user.succeeds(&command),
            }
        }
    }
    output
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn the_guide_adds_an_app_with_a_route_a_secret_and_a_policy() {
    let user = User::with("staging");
    user.init("qa --private-registry");
    let diff = follow_guide(&user);
    assert!(diff.contains("changed: ResourceQuota"), "{diff}");
    // Only if the policies of both sides allow it.
    let is_connection = |line: &str| {
        ["envoy-gateway-system/", "shop/", "9898"]
            .iter()
            .all(|part| line.contains(part))
    };
    assert!(diff.lines().any(is_connection), "{diff}");

    user.deploy();
    user.validates();
    let objects = user.objects("qa-fra1");
    let listener = &objects.get("Gateway", "public")["spec"]["listeners"][1];
    let selector = &listener["allowedRoutes"]["namespaces"]["selector"];
    assert_eq!(
        selector["matchExpressions"][0]["values"],
        json!(["inferadb", "shop"])
    );
    let store = &objects.get("ClusterSecretStore", "apps-shop")["spec"];
    assert_eq!(store["provider"]["aws"]["prefix"], "inferadb/qa/apps/shop/");
    assert_eq!(store["conditions"], json!([{"namespaces": ["shop"]}]));
    assert!(
        !objects
            .get("ClusterSecretStore", "qa")
            .to_string()
            .contains("shop")
    );
    assert_eq!(
        objects.get("Secret", "registry")["metadata"]["namespace"],
        "shop"
    );
    let labels = &objects.get("Namespace", "shop")["metadata"]["labels"];
    assert_eq!(labels["pod-security.kubernetes.io/enforce"], "restricted");
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn inferadb_can_be_left_out() {
    for (profile, cluster) in [("dev", "qa-local"), ("production", "qa-nyc1")] {
        let user = User::new();
        user.init(&format!("qa {} --no-inferadb", user.answers(profile)));
        // Otherwise `validate` reports that the signature policy matches no image.
        user.init("qa --image-repository ghcr.io/stefanprodan");
        user.repo.commit();
        follow_guide(&user);
        let objects = user.objects(cluster);
        for object in objects
            .0
            .iter()
            .filter(|object| object["metadata"]["namespace"] == "inferadb")
        {
            let workloads = [
                "Deployment",
                "HelmRelease",
                "FoundationDBCluster",
                "ExternalSecret",
            ];
            assert!(
                !workloads.iter().any(|kind| object["kind"] == *kind),
                "{object}"
            );
        }
        // `bootstrap` does not create it, so `configs` would wait forever.
        assert!(
            !json!(objects.of_kind("ExternalSecret"))
                .to_string()
                .contains("foundationdb-ca")
        );
        assert!(
            !objects
                .get("HTTPRoute", "health-check")
                .to_string()
                .contains("backendRefs")
        );
        assert!(
            !user.environment().regions()[0]
                .worker_pools
                .contains_key("database")
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_patch_that_nothing_would_apply_is_an_error() {
    let user = User::with("dev");
    for (name, text, message) in [
        ("app.yaml", "[]", "nothing reads this file"),
        ("apps.yml", "[]", "nothing reads this file"),
        ("talos/workers/a.yaml", "{}", "nothing reads this file"),
        (
            "apps.yaml",
            "kind: Deployment",
            "expected a list of patches",
        ),
    ] {
        let path = format!("patches/qa/{name}");
        user.repo.write(&path, text);
        user.refuses("qa", &format!("{path}:1: {message}"));
        user.repo.remove(&path);
    }
}
