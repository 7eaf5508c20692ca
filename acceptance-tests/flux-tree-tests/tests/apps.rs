//! Engine, control and dashboard: the built objects agree with the docs, and with what Flagger
//! needs.

use std::collections::BTreeSet;

use regex::Regex;
use serde_json::{Value as Json, json};

use crate::tree::{BuiltObject, built_objects, clusters, files, read, setting};

pub(crate) const SERVICES: [&str; 3] = ["engine", "control", "dashboard"];

/// The names of the traffic policies, after `inferadb-`.
pub(crate) const POLICIES: [&str; 5] = [
    "engine",
    "engine-streams",
    "engine-watches",
    "control",
    "dashboard",
];

/// An active cluster of each environment.
const ACTIVE: [&str; 4] = ["dev-local", "trial-nyc1", "staging-nyc1", "prod-nyc1"];
const WITH_CANARIES: [&str; 2] = ["staging-nyc1", "prod-nyc1"];

pub(crate) fn of_kind<'a>(objects: &'a [BuiltObject], cluster: &str, kind: &str) -> Vec<&'a Json> {
    objects
        .iter()
        .filter(|built| built.cluster == cluster && built.kind() == kind)
        .map(|built| &built.object)
        .collect()
}

pub(crate) fn find<'a>(
    objects: &'a [BuiltObject],
    cluster: &str,
    kind: &str,
    name: &str,
) -> &'a Json {
    let found = of_kind(objects, cluster, kind)
        .into_iter()
        .find(|object| object["metadata"]["name"] == name);
    found.unwrap_or_else(|| panic!("{cluster} has no {kind} {name}"))
}

/// Whether the labels include the selector's `matchLabels`.
pub(crate) fn selects(selector: &Json, labels: &Json) -> bool {
    selector["matchLabels"]
        .as_object()
        .into_iter()
        .flatten()
        .all(|(key, value)| labels[key] == *value)
}

pub(crate) fn list(value: &Json) -> impl Iterator<Item = &Json> {
    value.as_array().into_iter().flatten()
}

/// Returns the cells of the table with this header.
pub(crate) fn table(page: &str, header: &str) -> Vec<Vec<String>> {
    let text = read(page);
    let rows = text
        .lines()
        .skip_while(|line| !line.starts_with(header))
        .skip(2)
        .take_while(|line| line.starts_with('|'));
    rows.map(|row| {
        row.trim_matches('|')
            .split(" | ")
            .map(|cell| cell.trim().replace('`', ""))
            .collect()
    })
    .collect()
}

#[test]
#[ignore = "needs flux-oracle"]
fn replicas_are_those_of_the_cluster_settings() {
    let objects = built_objects();
    let settings = [
        ("engine", "ENGINE_REPLICAS_MIN", "ENGINE_REPLICAS_MAX"),
        ("control", "CONTROL_REPLICAS_MIN", "CONTROL_REPLICAS_MAX"),
        ("dashboard", "DASHBOARD_REPLICAS", "DASHBOARD_REPLICAS"),
    ];
    for cluster in ACTIVE {
        let setting = |name: &str| setting(cluster, name);
        for (service, minimum, maximum) in settings {
            let name = format!("inferadb-{service}");
            let range = [minimum, maximum].map(setting);
            let autoscaler = &find(objects, cluster, "HorizontalPodAutoscaler", &name)["spec"];
            assert_eq!(
                ["minReplicas", "maxReplicas"].map(|field| autoscaler[field].to_string()),
                range,
                "{cluster}: {name}"
            );
            assert_eq!(autoscaler["scaleTargetRef"]["name"], name);
            let deployment = &find(objects, cluster, "Deployment", &name)["spec"];
            assert!(
                deployment["replicas"].is_null(),
                "{cluster}: Flux would undo the scaling of {name}"
            );
            assert_eq!(
                deployment["template"]["metadata"]["annotations"]["inferadb.com/replicas"],
                range.join(" to ")
            );
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn rate_limits_are_the_documented_ones() {
    let objects = built_objects();
    let documented = table("flux/inferadb/README.md", "| policy | counted for |");
    for cluster in ACTIVE {
        let mut limits = Vec::new();
        for service in POLICIES {
            let policy = &find(
                objects,
                cluster,
                "BackendTrafficPolicy",
                &format!("inferadb-{service}"),
            )["spec"];
            for rule in list(&policy["rateLimit"]["global"]["rules"]) {
                assert_eq!(rule["shared"], true, "each path would have its own counter");
                let selectors = &rule["clientSelectors"];
                let counted = if selectors.is_null() {
                    "all clients".to_owned()
                } else if *selectors
                    == json!([{"sourceCIDR": {"type": "Distinct", "value": "0.0.0.0/0"}}])
                {
                    "each client address".to_owned()
                } else {
                    assert_eq!(selectors[0]["headers"][0]["type"], "Distinct");
                    format!(
                        "each {}",
                        selectors[0]["headers"][0]["name"].as_str().unwrap()
                    )
                };
                let unit = rule["limit"]["unit"].as_str().unwrap().to_lowercase();
                limits.push(vec![
                    service.to_owned(),
                    counted,
                    rule["limit"]["requests"].to_string(),
                    unit,
                ]);
            }
        }
        assert_eq!(limits, documented, "{cluster}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn all_routes_to_a_service_but_the_health_check_are_rate_limited() {
    let objects = built_objects();
    for cluster in clusters() {
        let apps = || {
            objects
                .iter()
                .filter(|built| built.cluster == cluster && built.kustomization == "apps")
        };
        let routes: BTreeSet<_> = apps()
            .filter(|built| {
                ["HTTPRoute", "GRPCRoute", "Canary"].contains(&built.kind())
                    && !["health-check", "api-fallback"].contains(&built.name())
            })
            .map(|built| {
                (
                    if built.kind() == "Canary" {
                        "HTTPRoute"
                    } else {
                        built.kind()
                    },
                    built.name(),
                )
            })
            .collect();
        let limited: BTreeSet<_> = apps()
            .filter(|built| built.object["spec"]["rateLimit"].is_object())
            .flat_map(|built| list(&built.object["spec"]["targetRefs"]))
            .map(|target| {
                (
                    target["kind"].as_str().unwrap(),
                    target["name"].as_str().unwrap(),
                )
            })
            .collect();
        assert!(!routes.is_empty());
        assert_eq!(routes, limited, "{cluster}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn canaries_replace_the_routes_and_services_of_dev() {
    let objects = built_objects();
    for (cluster, service) in WITH_CANARIES
        .into_iter()
        .flat_map(|cluster| SERVICES.map(|service| (cluster, service)))
    {
        let name = format!("inferadb-{service}");
        let canary = &find(objects, cluster, "Canary", &name)["spec"];
        let path = |entry: &Json| match entry["uri"]["prefix"].as_str() {
            Some(prefix) => json!({"path": {"type": "PathPrefix", "value": prefix}}),
            None => json!({"path": {"type": "Exact", "value": entry["uri"]["exact"]}}),
        };
        let route = &find(objects, "dev-local", "HTTPRoute", &name)["spec"];
        assert_eq!(
            list(&canary["service"]["match"])
                .map(path)
                .collect::<Json>(),
            route["rules"][0]["matches"]
        );
        assert_eq!(
            canary["service"]["port"],
            route["rules"][0]["backendRefs"][0]["port"]
        );
        assert_eq!(canary["service"]["gatewayRefs"], route["parentRefs"]);
        assert_eq!(canary["autoscalerRef"]["name"], name);
        assert!(
            canary["revertOnDeletion"].is_null(),
            "its finalizer would block a demotion"
        );
        for kind in ["Service", "HTTPRoute"] {
            let in_git = of_kind(objects, cluster, kind)
                .iter()
                .any(|object| object["metadata"]["name"] == name);
            assert!(
                !in_git,
                "{cluster}: Flux and Flagger would both write the {kind} {name}"
            );
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn selectors_match_the_primary_pods_too() {
    let objects = built_objects();
    for service in SERVICES {
        let name = format!("inferadb-{service}");
        let mut labels = find(objects, "prod-nyc1", "Deployment", &name)["spec"]["template"]["metadata"]["labels"].clone();
        labels["app.kubernetes.io/name"] = format!("{name}-primary").into();
        let kinds = [
            ("NetworkPolicy", "podSelector"),
            ("PodDisruptionBudget", "selector"),
            ("PodMonitor", "selector"),
        ];
        for (kind, field) in kinds
            .into_iter()
            .filter(|(kind, _)| (service, *kind) != ("dashboard", "PodMonitor"))
        {
            assert!(
                selects(
                    &find(objects, "prod-nyc1", kind, &name)["spec"][field],
                    &labels
                ),
                "{kind} {name}"
            );
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn canaries_have_the_documented_checks_of_canary_pods_only() {
    let objects = built_objects();
    let documented: Vec<_> = table("docs/operate/rolling-out-services.md", "| check |")
        .iter()
        .map(|row| row[..2].join(" "))
        .collect();
    let pod_pattern = Regex::new(r#"pod=~"([^"]+)""#).unwrap();
    for cluster in WITH_CANARIES {
        let metrics =
            &find(objects, cluster, "Canary", "inferadb-engine")["spec"]["analysis"]["metrics"];
        let limit = |metric: &Json| {
            let name = metric["name"].as_str().unwrap();
            match &metric["thresholdRange"]["min"] {
                Json::Null => format!("{name} at most {}", metric["thresholdRange"]["max"]),
                minimum => format!("{name} at least {minimum}"),
            }
        };
        assert_eq!(list(metrics).map(limit).collect::<Vec<_>>(), documented);
        for metric in of_kind(objects, cluster, "Canary")
            .into_iter()
            .flat_map(|canary| list(&canary["spec"]["analysis"]["metrics"]))
        {
            let template = find(
                objects,
                cluster,
                "MetricTemplate",
                metric["templateRef"]["name"].as_str().unwrap(),
            );
            let query = template["spec"]["query"]
                .as_str()
                .unwrap()
                .replace("{{ target }}", "app");
            assert!(pod_pattern.is_match(&query), "{query}");
            for found in pod_pattern.captures_iter(&query) {
                let pods = Regex::new(&format!("^{}$", &found[1])).unwrap();
                assert!(
                    pods.is_match("app-6d4cf56db6-x7k2p")
                        && !pods.is_match("app-primary-6d4cf56db6-x7k2p"),
                    "{query}"
                );
            }
        }
        assert_eq!(
            find(objects, cluster, "EnvoyProxy", "public")["spec"]["telemetry"]["metrics"]["enablePerEndpointStats"],
            true
        );
    }
}

/// Flagger would give the primary a copy, and start a canary whenever coordinators move or the
/// certificate is renewed.
#[test]
#[ignore = "needs flux-oracle"]
fn flagger_does_not_copy_the_cluster_file_or_the_client_certificate() {
    let objects = built_objects();
    for cluster in WITH_CANARIES {
        let database = &find(objects, cluster, "FoundationDBCluster", "inferadb-fdb")["spec"]["configMap"]
            ["metadata"];
        for metadata in [
            database,
            &find(objects, cluster, "Certificate", "fdb-client")["spec"]["secretTemplate"],
        ] {
            assert_eq!(
                metadata["annotations"]["flagger.app/config-tracking"], "disabled",
                "{cluster}"
            );
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn a_standby_cluster_has_only_the_secrets_of_engine_and_control() {
    let objects = built_objects();
    for cluster in clusters() {
        let active = setting(cluster, "DATABASE_ROLE") == "active";
        let apps = || {
            objects
                .iter()
                .filter(|built| built.cluster == cluster && built.kustomization == "apps")
        };
        for service in SERVICES {
            let of_service = |built: &BuiltObject| {
                built.namespace() == "inferadb"
                    && !["ExternalSecret", "MetricTemplate"].contains(&built.kind())
                    && built.name().split('-').any(|word| word == service)
            };
            let expected = active || service == "dashboard";
            assert_eq!(
                apps().any(|built| of_service(built) && built.kind() == "Deployment"),
                expected,
                "{cluster}: {service}"
            );
            let left = apps().any(of_service);
            assert_eq!(left, expected, "{cluster}: {service}");
        }
    }
}

#[test]
fn only_the_storage_component_names_the_database() {
    let include = "  - ../../common/foundationdb-storage\n";
    let files = files("flux/inferadb");
    assert!(files["base/kustomization.yaml"].contains(include));
    for (name, text) in files.into_iter().filter(|(name, _)| name != "README.md") {
        let text = text.replace(include, "").to_lowercase();
        assert!(
            !text.contains("foundationdb") && !text.contains("fdb"),
            "flux/inferadb/{name}"
        );
    }
}
