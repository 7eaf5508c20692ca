//! Listeners, routes and policies that the gateway has rejected. Flux calls them healthy, and the
//! gateway answers their requests with an error.

use std::collections::BTreeMap;
use std::iter::repeat_n;

use super::subject;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kind, Object, kinds};
use crate::health::status::model::ClusterStatus;
use crate::health::status::snapshot::Snapshot;

/// Each kind with its hop, and the list whose items have the conditions.
const HOPS: &[(Kind, &str, &str)] = &[
    (kinds::GATEWAY, "gateway", "/status/listeners"),
    (kinds::HTTP_ROUTE, "route", "/status/parents"),
    (kinds::GRPC_ROUTE, "route", "/status/parents"),
    (kinds::CLIENT_TRAFFIC_POLICY, "policy", "/status/ancestors"),
    (kinds::SECURITY_POLICY, "policy", "/status/ancestors"),
    (kinds::BACKEND_TRAFFIC_POLICY, "policy", "/status/ancestors"),
];

pub(super) fn diagnose(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    let of_apps = cluster.database_apps();
    let mut health_checks: Vec<_> = of_apps
        .map(|app| format!("envoy-gateway-system/health-{app}"))
        .collect();
    health_checks.push("inferadb/health-check".to_owned());
    for (kind, hop, list) in HOPS {
        for object in snapshot.objects(*kind) {
            // A standby fails its health checks on purpose, with routes that have no Service.
            if snapshot.standby.is_some() && health_checks.contains(&object.qualified_name()) {
                continue;
            }
            let name = subject(*kind, object);
            for ((hop, message), count) in rejections(object, hop, list) {
                let affected = repeat_n(name.as_str(), count);
                status.broken_hop(hop, affected, format!("{name}: {message}"));
            }
        }
    }
}

/// Returns how many listeners, parents or ancestors reject an object, by hop and message.
fn rejections<'a>(
    object: &'a Object,
    hop: &'a str,
    list: &str,
) -> BTreeMap<(&'a str, &'a str), usize> {
    let conditions = object
        .items(list)
        .iter()
        .filter_map(|item| item["conditions"].as_array())
        .flatten()
        .filter(|condition| condition["status"] == "False")
        // Not `BackendsAvailable`: a canary has no pods between releases.
        .filter(|condition| condition["type"] == "Accepted" || condition["type"] == "ResolvedRefs");
    let mut counts = BTreeMap::new();
    for condition in conditions {
        let message = condition["message"].as_str().unwrap_or("rejected");
        let is_certificate = condition["reason"] == "InvalidCertificateRef";
        let hop = if is_certificate { "certificate" } else { hop };
        *counts.entry((hop, message)).or_default() += 1;
    }
    counts
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn reports_each_rejection_once_and_nothing_else() {
        for (kind, status, reason, expected) in [
            ("Accepted", "False", "Invalid", Some("route")),
            ("ResolvedRefs", "False", "BackendNotFound", Some("route")),
            (
                "ResolvedRefs",
                "False",
                "InvalidCertificateRef",
                Some("certificate"),
            ),
            ("Accepted", "True", "Accepted", None),
            ("BackendsAvailable", "False", "EndpointsNotFound", None),
        ] {
            let condition =
                json!({ "type": kind, "status": status, "reason": reason, "message": "Why." });
            let parent = json!({ "conditions": [condition] });
            let object = Object(json!({ "parents": [parent, parent] }));
            assert_eq!(
                rejections(&object, "route", "/parents"),
                BTreeMap::from_iter(expected.map(|hop| ((hop, "Why."), 2))),
                "{reason}"
            );
        }
    }
}
