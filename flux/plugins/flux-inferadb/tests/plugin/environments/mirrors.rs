//! With `registry_mirrors`, nothing asks the mirrored hosts first.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::user::User;

/// Returns the URLs of all sources of charts.
fn urls(user: &User, cluster: &str) -> BTreeSet<String> {
    let objects = user.objects(cluster);
    let kinds = ["GitRepository", "HelmRepository", "OCIRepository"];
    let sources = kinds.into_iter().flat_map(|kind| objects.of_kind(kind));
    let is_chart = |source: &&Value| {
        let name = &source["metadata"]["name"];
        name != "release" && name != "flux-system"
    };
    let url = |source: &Value| source["spec"]["url"].as_str().unwrap().to_owned();
    sources.filter(is_chart).map(url).collect()
}

fn mirror_all_hosts(user: &User, cluster: &str) {
    let before = urls(user, cluster);
    assert!(before.len() > 5, "{before:?}");
    let hosts = before.iter().map(|url| url.split('/').nth(2).unwrap());
    let mirrors: Value = hosts
        .chain(["registry.k8s.io"])
        .map(|host| (host, json!(format!("mirror.example.com/{host}"))))
        .collect();
    user.init(&format!("qa --set registry_mirrors={mirrors}"));
    user.deploy();
    let mirrored = before
        .iter()
        .map(|url| url.replace("://", "://mirror.example.com/"));
    assert_eq!(urls(user, cluster), mirrored.collect());
}

#[test]
#[ignore = "needs kustomize"]
fn each_chart_of_production_comes_from_its_mirror() {
    mirror_all_hosts(&User::with("production"), "qa-fra1");
}

#[test]
#[ignore = "needs kustomize"]
fn on_docker_the_engine_and_the_cache_use_the_mirror_too() {
    let user = User::with("dev");
    mirror_all_hosts(&user, "qa-local");
    let root = user.read("terraform/environments/qa/local/main.tf");
    for expected in [
        "\"mirror.example.com/ghcr.io/siderolabs/talos:v",
        "\"mirror.example.com/docker.io/library/haproxy:",
        "\"mirror.example.com/docker.io/library/registry:",
        "= [\"mirror.example.com\"]",
        "[\"http://inferadb.qa.local_cache.mirror.example.com.internal:5000/v2/quay.io\", \
         \"https://mirror.example.com/v2/quay.io\"]",
    ] {
        assert!(root.contains(expected), "{expected}: {root}");
    }
}

#[test]
fn a_private_key_is_no_certificate() {
    let user = User::with("dev");
    user.refuses("qa --set ca_certificates=company-ca.pem", "ca_certificates");
    let key = "-----BEGIN PRIVATE KEY-----\\nAAAA\\n-----END PRIVATE KEY-----\\n";
    let file = user.read("environments/qa.yaml");
    let file = format!("{file}ca_certificates: \"{key}\"\n");
    user.repo.write("environments/qa.yaml", &file);
    user.refuses("qa", "ca_certificates");
}
