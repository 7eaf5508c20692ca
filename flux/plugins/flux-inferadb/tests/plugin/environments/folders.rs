//! The path of a folder says which clusters get it. A misspelled path would leave the folder out.

use std::collections::BTreeSet;
use std::path::Path;

use inferadb_fleet::repository::tree::{Tree, join};
use serde_json::Value;
use test_support::repository;

use super::user::User;

/// A wrong condition, a wrong layer, and conditions that exclude each other.
const MISTAKES: [&str; 3] = [
    "flux/optional/logs/with-dev/operations",
    "flux/optional/monitoring/with-canary/operations",
    "flux/optional/policies/with-monitoring/config",
];
/// Flux builds nothing from these folders.
const NOT_BUILT: [&str; 1] = ["flux/templates"];
const IN_EVERY_PROFILE: &str =
    "monitoring,dashboards,canaries,policies,scans,rate-limits,postgres,foundationdb,inferadb";
const ONLY_IN_FULL: &str = "logs,traces,long-term-metrics,network-flows,costs,tailscale";
const ALERTS: &str = r#"--set alerts.webhook=true --set alerts.email={"to":"a@example.com","from":"b@example.com","smtp_host":"smtp.example.com","smtp_port":2587,"smtp_username":"b"}"#;

fn user_with_mistakes() -> User {
    let user = User::new();
    for folder in MISTAKES {
        let file = format!("{folder}/kustomization.yaml");
        user.product.write(&file, "kind: Component\n");
    }
    user.product.commit();
    user
}

fn app_with_host(host: &str) -> String {
    format!(
        r#"--set apps.shop={{"hosts":["{host}"],"database":true,"postgres":true,"egress":[],"pod_security":"baseline"}}"#
    )
}

/// Returns the folders that the Kustomizations of a repository's clusters name.
fn selected_in(root: &Path) -> Vec<String> {
    let tree = Tree::from_folder(root).unwrap();
    let mut folders = Vec::new();
    for file in tree.files_below("flux/clusters") {
        let text = tree.text(file).unwrap();
        for object in serde_saphyr::from_multiple::<Value>(&text).unwrap() {
            let Some(path) = object["spec"]["path"].as_str() else {
                continue;
            };
            let components = texts(&object["spec"]["components"]);
            let names = components.into_iter().chain(["."]);
            let paths = names.map(|name| join("", &format!("{path}/{name}")).unwrap());
            let with_roles = |path: String| {
                ["active", "standby"].map(|role| path.replace("${DATABASE_ROLE}", role))
            };
            folders.extend(paths.flat_map(with_roles));
        }
    }
    folders
}

fn texts(value: &Value) -> Vec<&str> {
    match value {
        Value::String(text) => vec![text],
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        Value::Object(entries) => entries.values().flat_map(texts).collect(),
        _ => Vec::new(),
    }
}

fn folder_of(file: &str) -> &str {
    file.rsplit_once('/').unwrap().0
}

/// Returns the folders with manifests that neither a selected folder nor its references include.
fn unreachable(tree: &Tree, mut selected: Vec<String>) -> Vec<&str> {
    let mut reached = BTreeSet::from(["flux".to_owned()]);
    let mut followed = BTreeSet::new();
    while let Some(path) = selected.pop() {
        if tree.has_file(&path) {
            reached.insert(folder_of(&path).to_owned());
        } else if let Ok(text) = tree.text(&format!("{path}/kustomization.yaml"))
            && followed.insert(path.clone())
        {
            let content: Value = serde_saphyr::from_str(&text).unwrap();
            selected.extend(texts(&content).into_iter().filter_map(|it| join(&path, it)));
            reached.insert(path);
        }
    }
    let files = tree.files_below("flux").into_iter();
    let manifests = files.filter(|file| Path::new(file).extension().is_some_and(|it| it != "md"));
    let mut folders: BTreeSet<&str> = manifests.map(folder_of).collect();
    folders.retain(|it| !reached.contains(*it) && !NOT_BUILT.iter().any(|own| it.starts_with(own)));
    folders.into_iter().collect()
}

#[test]
fn some_environment_selects_each_folder() {
    let mut selected = selected_in(repository());
    for home in ["aws", "digitalocean", "gcp"] {
        let user = user_with_mistakes();
        let options = format!(
            "--components {IN_EVERY_PROFILE},{ONLY_IN_FULL} --image-repository ghcr.io/acme \
             --image-signer https://github.com/acme/sign --set private_registry=true {ALERTS} {} \
             --set vault.url=https://vault.example.com --set vault.inferadb=true",
            app_with_host(r#"shop.example.com","shop.example.org"#)
        );
        user.init_for_apps("production", home, &options);
        selected.extend(selected_in(user.repo.path()));
    }
    let user = user_with_mistakes();
    let options = r#"--components --set private_registry=true --image-repository ghcr.io/acme
        --set vault.url=https://vault.example.com --set apps.shop.vault=true
        --set vault.certificate_authority="-----BEGIN\u0020CERTIFICATE-----AA-----END\u0020CERTIFICATE-----"
        --set apps.shop.follows={"image":"ghcr.io/acme/shop","semver":"*"}"#;
    user.init_for_apps("staging", "aws", options);
    selected.extend(selected_in(user.repo.path()));
    let user = user_with_mistakes();
    user.init(&format!(
        "qa --profile dev --set release={} --components {IN_EVERY_PROFILE} {ALERTS} {} \
         --image-repository ghcr.io/acme/stand-in --set regions.local.pod_encryption=false",
        user.release(),
        app_with_host("shop.localhost")
    ));
    selected.extend(selected_in(user.repo.path()));

    assert_eq!(
        unreachable(&Tree::from_folder(user.product.path()).unwrap(), selected),
        MISTAKES,
        "correct the path of each further folder, or add an environment that selects it"
    );
}
