//! The rules for requests and for fixes, as far as the built objects show them.

use serde_json::Value as Json;

use crate::apps::{POLICIES, find, list, of_kind, table};
use crate::tree::{built_objects, clusters, setting};

fn spec(cluster: &str, kind: &str, name: &str) -> &'static Json {
    &find(built_objects(), cluster, kind, name)["spec"]
}

fn seconds(duration: &Json) -> u64 {
    let text = duration.as_str().unwrap();
    match text.strip_suffix('h') {
        Some(hours) => hours.parse::<u64>().unwrap() * 3600,
        None => text.strip_suffix('s').unwrap().parse().unwrap(),
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn every_request_has_a_deadline_and_no_client_can_fill_a_pool() {
    let documented = table("flux/inferadb/README.md", "| policy | requests |");
    assert_eq!(documented.len(), POLICIES.len());
    let listener = spec("prod-nyc1", "ClientTrafficPolicy", "inferadb");
    // It replaces the policy of the whole gateway. InferaDB keeps Envoy's strict defaults for requests.
    let own = ["connection", "headers", "path", "targetRefs"];
    let general = spec("prod-nyc1", "ClientTrafficPolicy", "public");
    for (key, value) in general.as_object().unwrap() {
        assert!(
            own.contains(&key.as_str()) || listener[key] == *value,
            "{key}"
        );
    }
    // A client must follow a failover, even if it never pauses.
    for policy in [&general, &listener] {
        let limit = &policy["connection"]["connectionLimit"];
        assert_eq!(limit["maxConnectionDuration"], "1m");
    }
    let default_duration = seconds(&listener["connection"]["connectionLimit"]["maxStreamDuration"]);
    for row in documented {
        let policy = spec(
            "prod-nyc1",
            "BackendTrafficPolicy",
            &format!("inferadb-{}", row[0]),
        );
        let timeouts = &policy["timeout"]["http"];
        let deadline = seconds(&timeouts["requestTimeout"]);
        let duration = if let Some(own_duration) = timeouts.get("maxStreamDuration") {
            // Envoy ignores the timeout of such a route.
            assert_eq!(seconds(own_duration), deadline, "{row:?}");
            deadline
        } else {
            default_duration
        };
        let pool = policy["circuitBreaker"]["maxParallelRequests"]
            .as_u64()
            .unwrap();
        assert!((1..=duration).contains(&deadline), "{row:?}");
        assert_eq!(timeouts["requestTimeout"], row[2]);
        assert_eq!(pool.to_string(), row[3]);

        let most_open = list(&policy["rateLimit"]["global"]["rules"])
            .filter(|rule| rule["clientSelectors"][0]["sourceCIDR"].is_object())
            .map(|rule| {
                let window = match rule["limit"]["unit"].as_str().unwrap() {
                    "Second" => 1,
                    "Minute" => 60,
                    "Hour" => 3600,
                    other => panic!("add the unit {other}"),
                };
                // The windows are fixed, so open requests can be from one more of them.
                rule["limit"]["requests"].as_u64().unwrap() * (duration.div_ceil(window) + 1)
            })
            .min();
        assert!(most_open.unwrap() < pool * 4 / 5, "{row:?}");
    }
}

/// Returns the route of a request without headers, by the precedence of the Gateway API.
fn route_of(cluster: &str, path: &str) -> &'static str {
    let mut candidates = Vec::new();
    let mut add = |object: &'static Json, is_exact: bool, value: &Json| {
        let value = value.as_str().unwrap();
        let prefix = format!("{}/", value.trim_end_matches('/'));
        if path == value || !is_exact && format!("{path}/").starts_with(&prefix) {
            candidates.push((
                (is_exact, value.len()),
                object["metadata"]["name"].as_str().unwrap(),
            ));
        }
    };
    for route in of_kind(built_objects(), cluster, "HTTPRoute") {
        let matches = list(&route["spec"]["rules"]).flat_map(|rule| list(&rule["matches"]));
        for entry in matches.filter(|entry| entry["headers"].is_null()) {
            add(
                route,
                entry["path"]["type"] == "Exact",
                &entry["path"]["value"],
            );
        }
    }
    for canary in of_kind(built_objects(), cluster, "Canary") {
        for entry in list(&canary["spec"]["service"]["match"]) {
            let (kind, value) = entry["uri"].as_object().unwrap().iter().next().unwrap();
            add(canary, kind == "exact", value);
        }
    }
    candidates.sort_unstable();
    let (rank, name) = candidates.pop().unwrap();
    assert!(
        candidates.iter().all(|(other, _)| *other < rank),
        "the older route gets {path}"
    );
    name
}

#[test]
#[ignore = "needs flux-oracle"]
fn an_api_path_reaches_its_service_or_gets_503() {
    for cluster in clusters() {
        let is_active = setting(cluster, "DATABASE_ROLE") == "active";
        for (path, route) in [
            ("/access/v1/evaluation", "inferadb-engine"),
            ("/access/v1/watch", "engine-watches"),
            ("/access/v1/subjects/list", "inferadb-engine-lists"),
            ("/access/v1/search/resource", "inferadb-engine-lists"),
            ("/access/v1/search/subject", "inferadb-engine-lists"),
            ("/.well-known/authzen-configuration", "inferadb-engine"),
            ("/.well-known/jwks.json", "inferadb-control"),
            ("/control/v1/users/me", "inferadb-control"),
            ("/v1/users/me", "inferadb-control-for-dashboard"),
        ] {
            let expected = if is_active { route } else { "api-fallback" };
            assert_eq!(route_of(cluster, path), expected, "{cluster}: {path}");
        }
        assert_eq!(route_of(cluster, "/login"), "inferadb-dashboard");
        assert_eq!(
            spec(cluster, "HTTPRouteFilter", "no-route")["directResponse"]["statusCode"],
            503
        );
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn the_probe_can_reach_every_canary_before_clients_do() {
    let canaries = built_objects()
        .iter()
        .filter(|built| built.kind() == "Canary");
    assert!(canaries.clone().count() > 0);
    for canary in canaries {
        let hooks = list(&canary.object["spec"]["analysis"]["webhooks"]);
        assert_eq!(
            hooks.map(|hook| &hook["type"]).collect::<Vec<_>>(),
            ["pre-rollout", "rollout"]
        );
        // Or a promoted version that crashes would block its own revert.
        assert_eq!(
            canary.object["spec"]["analysis"]["primaryReadyThreshold"],
            0
        );
        let service = format!("{}-canary", canary.name());
        let route = spec(
            &canary.cluster,
            "HTTPRoute",
            service.trim_start_matches("inferadb-"),
        );
        assert_eq!(route["rules"][0]["backendRefs"][0]["name"], service);
        assert_eq!(spec(&canary.cluster, "Deployment", "probe")["replicas"], 1);
    }
}

/// A proxy can get a new rule before its backends, and then answers 500
/// (docs/architecture-decisions/apps.md).
#[test]
#[ignore = "needs flux-oracle"]
fn a_release_only_changes_the_weights_of_its_route() {
    let canaries = of_kind(built_objects(), "prod-nyc1", "Canary");
    assert_ne!(canaries, [] as [&serde_json::Value; 0]);
    for canary in canaries {
        for option in ["sessionAffinity", "mirror"] {
            assert!(canary["spec"]["analysis"][option].is_null(), "{option}");
        }
    }
}

/// By default, Flux waits while such an object is unhealthy, however long it has been installed.
#[test]
#[ignore = "needs flux-oracle"]
fn no_layer_before_apps_has_the_default_check_for_what_can_break_later() {
    let can_break = [
        "Certificate",
        "ClusterIssuer",
        "DaemonSet",
        "Deployment",
        "ExternalSecret",
        "HelmRelease",
        "StatefulSet",
    ];
    for built in built_objects() {
        let layer = built.kustomization.as_str();
        if ["sources", "controllers", "configs"].contains(&layer)
            && (can_break.contains(&built.kind()) || built.kind().ends_with("Repository"))
        {
            let spec = spec(&built.cluster, "Kustomization", layer);
            let has_check = list(&spec["healthCheckExprs"])
                .any(|check| check["kind"] == built.kind() && check["failed"].is_null());
            assert!(
                has_check || spec["wait"] != true,
                "{layer} waits for {}",
                built.name()
            );
        }
    }
}

/// Kyverno writes no reports for a policy that it has copied.
#[test]
#[ignore = "needs flux-oracle"]
fn only_policies_that_deny_are_copied_to_the_api_server() {
    for cluster in clusters() {
        let policies = of_kind(built_objects(), cluster, "ValidatingPolicy");
        assert_ne!(policies, [] as [&serde_json::Value; 0]);
        for policy in policies {
            let is_copied =
                policy["spec"]["autogen"]["validatingAdmissionPolicy"]["enabled"] == true;
            assert_eq!(
                is_copied,
                policy["spec"]["validationActions"][0] == "Deny",
                "{cluster}"
            );
        }
    }
}
