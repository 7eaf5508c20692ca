//! The patches with which a cluster serves further names while InferaDB's name changes.
//!
//! Each name has a listener of its own. With one listener for a wildcard, the routes that name no
//! host would lose their requests to those that do.

use std::collections::BTreeSet;

use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};

use crate::names::{DATABASE_LAYER, GATEWAY_NAMESPACE, INFERADB_LAYER};

/// Returns each patch with its layer. `records` are relative to the domain.
pub(super) fn patches(records: &BTreeSet<String>) -> Vec<(&'static str, Json)> {
    let patch = |target: Json, operations: Json| json!({"target": target, "patch": yaml::emit(&operations)});
    let add = |path: &str, value: &Json| json!({"op": "add", "path": path, "value": value});
    let mut patches = Vec::new();
    for record in records {
        let host = json!(format!("{record}.${{DNS_ZONE}}"));
        let listener = json!(format!("https-{record}"));
        let parent =
            json!({"name": "public", "namespace": GATEWAY_NAMESPACE, "sectionName": listener});
        // The copy goes before the listener for all other names, and after those that others patch.
        let gateway = json!([
            {"op": "test", "path": "/spec/listeners/1/name", "value": "https"},
            {"op": "copy", "from": "/spec/listeners/1", "path": "/spec/listeners/2"},
            add("/spec/listeners/2/name", &listener),
            add("/spec/listeners/2/hostname", &host),
        ]);
        let public = |kind: &str| json!({"kind": kind, "name": "public"});
        let route = |name: &str| json!({"kind": "HTTPRoute", "name": name});
        let attach = || json!([add("/spec/parentRefs/-", &parent)]);
        let of_platform = [
            patch(public("Gateway"), gateway),
            patch(
                public("Certificate"),
                json!([add("/spec/dnsNames/-", &host)]),
            ),
            patch(
                json!({"kind": "ClientTrafficPolicy", "name": "inferadb"}),
                json!([
                    {"op": "copy", "from": "/spec/targetRefs/0", "path": "/spec/targetRefs/0"},
                    add("/spec/targetRefs/0/sectionName", &listener),
                ]),
            ),
        ];
        patches.extend(of_platform.map(|it| ("configs", it)));
        let canary = json!([
            add("/spec/service/hosts/-", &host),
            add("/spec/service/gatewayRefs/-", &parent),
        ]);
        let routes = json!({"kind": "HTTPRoute|GRPCRoute"});
        // The listeners then decide a route's names.
        let any_host = json!({"apiVersion": "v1", "kind": "Any", "metadata": {"name": "any"}, "spec": {"hostnames": null}});
        patches.extend([
            (DATABASE_LAYER, patch(route("fdb-epoch"), attach())),
            (INFERADB_LAYER, patch(routes.clone(), attach())),
            (INFERADB_LAYER, patch(routes, any_host)),
            (INFERADB_LAYER, patch(json!({"kind": "Canary"}), canary)),
        ]);
    }
    patches
}
