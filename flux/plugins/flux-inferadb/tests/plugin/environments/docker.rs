//! The smallest platform on Docker runs nothing that it does not use.

use serde_json::json;

use super::user::User;

fn smallest() -> User {
    let user = User::new();
    let release = user.release();
    user.init(&format!("dev --set release={release} --components"));
    user.succeeds("create app shop --image ghcr.io/acme/shop:1 --port 80 --host shop.localhost");
    user
}

fn releases(user: &User) -> Vec<String> {
    let objects = user.objects("dev-local");
    let releases = objects.of_kind("HelmRelease").into_iter();
    let names = releases.map(|it| it["metadata"]["name"].as_str().unwrap().to_owned());
    let mut names: Vec<String> = names.collect();
    names.sort();
    names
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn the_smallest_platform_has_no_secret_store() {
    let user = smallest();
    user.validates();
    let smallest = [
        "cert-manager",
        "cilium",
        "envoy-gateway",
        "flux-operator",
        "local-path-provisioner",
        "metrics-server",
    ];
    assert_eq!(releases(&user), smallest);
    let instance = user.yaml("flux/clusters/dev-local/flux-system/flux-instance.yaml");
    assert_eq!(
        instance["spec"]["components"],
        json!([
            "source-controller",
            "kustomize-controller",
            "helm-controller"
        ])
    );
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn receivers_read_the_store_and_slack_gets_the_events_of_flux() {
    let user = smallest();
    user.init("dev --with monitoring --set alerts.slack=true --set alerts.webhook=true");
    user.validates();
    let objects = user.objects("dev-local");
    let components = objects.get("FluxInstance", "flux")["spec"]["components"].to_string();
    assert!(components.contains("notification-controller"));
    let readers = &objects.get("ClusterSecretStore", "local")["spec"]["conditions"][0];
    for secret in objects.of_kind("ExternalSecret") {
        let namespaces = readers["namespaces"].as_array().unwrap();
        assert!(
            namespaces.contains(&secret["metadata"]["namespace"]),
            "{secret}"
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_repository_without_a_commit_has_a_plan() {
    let user = smallest();
    let git = std::process::Command::new("git")
        .args(["update-ref", "-d", "HEAD"])
        .current_dir(user.repo.path())
        .status();
    assert!(git.unwrap().success());
    let plan = user.succeeds("plan dev --offline");
    assert!(
        plan.contains("app-shop") && !plan.contains("the plan undoes"),
        "{plan}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn flux_and_the_nodes_agree_about_encryption() {
    let user = smallest();
    user.init("dev --set regions.local.pod_encryption=false");
    let objects = user.objects("dev-local");
    let values = &objects.get("HelmRelease", "cilium")["spec"]["values"];
    assert_eq!(values["encryption"]["enabled"], false);
    let root = user.read("terraform/environments/dev/local/main.tf");
    let words: Vec<&str> = root.split_whitespace().collect();
    assert!(words.join(" ").contains("pod_encryption = false"), "{root}");
}
