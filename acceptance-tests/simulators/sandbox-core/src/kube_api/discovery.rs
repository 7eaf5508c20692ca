//! Health, version and discovery documents.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};

use super::store::Resource;

/// Returns the body of `/readyz?verbose` and similar paths.
pub(super) fn verbose_health(check: &str) -> String {
    format!("[+]ping ok\n[+]log ok\n[+]etcd ok\n{check} check passed\n")
}

/// Returns the body of `/version`.
pub(super) fn version(version: &str) -> Json {
    let mut parts = version.trim_start_matches('v').split('.');
    json!({
        "major": parts.next().unwrap_or_default(),
        "minor": parts.next().unwrap_or_default(),
        "gitVersion": version,
        "gitCommit": "0000000000000000000000000000000000000000",
        "gitTreeState": "clean",
        "buildDate": "2026-01-01T00:00:00Z",
        "goVersion": "go1.25.0",
        "compiler": "gc",
        "platform": "linux/amd64",
    })
}

/// Returns a discovery document.
pub(super) fn document(path: &str) -> Option<Json> {
    let group_versions: BTreeSet<&str> = Resource::ALL
        .into_iter()
        .map(Resource::api_version)
        .collect();
    let group = |group_version: &str| {
        let (name, version) = group_version.split_once('/')?;
        let version = json!({ "groupVersion": group_version, "version": version });
        Some(json!({ "name": name, "versions": [version], "preferredVersion": version }))
    };
    Some(match path {
        "/api" => {
            json!({ "kind": "APIVersions", "versions": ["v1"], "serverAddressByClientCIDRs": [] })
        }
        "/apis" => {
            let groups: Vec<Json> = group_versions.into_iter().filter_map(group).collect();
            json!({ "kind": "APIGroupList", "apiVersion": "v1", "groups": groups })
        }
        "/api/v1" => resources("v1"),
        _ => {
            let name = path.strip_prefix("/apis/")?;
            if let Some(group_version) = group_versions.get(name) {
                return Some(resources(group_version));
            }
            let group_version = group_versions.into_iter().find(|known| {
                known
                    .split_once('/')
                    .is_some_and(|(group, _)| group == name)
            });
            let mut group = group(group_version?)?;
            group["kind"] = json!("APIGroup");
            group["apiVersion"] = json!("v1");
            group
        }
    })
}

fn resources(group_version: &str) -> Json {
    let served = Resource::ALL
        .into_iter()
        .filter(|resource| resource.api_version() == group_version);
    let mut resources = Vec::new();
    for resource in served {
        let verbs: &[&str] = if resource.is_deletable() {
            &["delete", "get", "list", "patch", "update", "watch"]
        } else {
            &["get", "list", "patch", "update", "watch"]
        };
        let mut entry = json!({
            "name": resource.plural(),
            "singularName": resource.kind().to_lowercase(),
            "namespaced": resource.namespaced(),
            "kind": resource.kind(),
            "verbs": verbs,
        });
        match resource {
            Resource::Nodes => entry["shortNames"] = json!(["no"]),
            Resource::Pods => entry["shortNames"] = json!(["po"]),
            Resource::Namespaces => entry["shortNames"] = json!(["ns"]),
            Resource::Budgets => entry["shortNames"] = json!(["pdb"]),
            _ => {}
        }
        resources.push(entry);
        if resource.has_status() {
            resources.push(json!({
                "name": format!("{}/status", resource.plural()),
                "singularName": "",
                "namespaced": resource.namespaced(),
                "kind": resource.kind(),
                "verbs": ["get", "patch", "update"],
            }));
        }
        if resource == Resource::Pods {
            resources.push(json!({
                "name": "pods/eviction",
                "singularName": "",
                "namespaced": true,
                "group": "policy",
                "version": "v1",
                "kind": "Eviction",
                "verbs": ["create"],
            }));
        }
    }
    json!({ "kind": "APIResourceList", "apiVersion": "v1", "groupVersion": group_version, "resources": resources })
}
