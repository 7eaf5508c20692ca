//! Health checks, backend services, TCP proxies and forwarding rules.

use sandbox_core::json::{items, number, set_defaults, text};
use serde_json::{Value as Json, json};

use super::catalog::region_of;
use super::links::{self, follow, key_of};
use super::{addresses, groups, networks};
use crate::state::{State, kind_of, scope_of};
use crate::wire::{Outcome, Refusal, require};

/// Returns the settings for the type of a health check.
pub(super) fn probe(check: &Json) -> &Json {
    &check[format!("{}HealthCheck", text(&check["type"]).to_lowercase())]
}

pub(super) fn health_check(check: &mut Json) -> Outcome<()> {
    set_defaults(
        check,
        &json!({ "checkIntervalSec": 5, "timeoutSec": 5, "healthyThreshold": 2, "unhealthyThreshold": 2 }),
    );
    require(
        number(&check["timeoutSec"]) <= number(&check["checkIntervalSec"]),
        "'timeoutSec' exceeds 'checkIntervalSec'.",
    )?;
    // The limits of checks for Cloud DNS (Terraform provider, `source_regions` of
    // `google_compute_health_check`).
    if let Some(regions) = check.get("sourceRegions") {
        require(
            items(regions).len() == 3 && number(&check["checkIntervalSec"]) >= 30,
            "'sourceRegions' needs 3 regions, and a 'checkIntervalSec' of at least 30.",
        )?;
    }
    let probe = probe(check);
    require(
        probe.is_object(),
        "The health check has no settings for its type.",
    )?;
    require(
        probe["portSpecification"] != "USE_SERVING_PORT" || probe["port"].is_null(),
        "USE_SERVING_PORT takes no port.",
    )
}

fn check_scope(key: &str, link: &Json) -> Outcome<()> {
    require(
        scope_of(key) == scope_of(key_of(link)),
        &format!("{link} must be in '{}'.", scope_of(key)),
    )
}

/// Source: discovery document, `BackendService` and `Backend`.
pub(super) fn backend_service(state: &State, key: &str, service: &mut Json) -> Outcome<()> {
    set_defaults(
        service,
        &json!({ "loadBalancingScheme": "EXTERNAL", "protocol": "HTTP", "portName": "http", "timeoutSec": 30 }),
    );
    require(
        items(&service["healthChecks"]).len() == 1,
        "A backend service needs exactly one health check.",
    )?;
    check_scope(key, &service["healthChecks"][0])?;
    let backends = items(&service["backends"]);
    let region = region_of(scope_of(key));
    let is_proxied =
        region.is_empty() || text(&service["loadBalancingScheme"]).ends_with("_MANAGED");
    let mode = |backend: &Json| {
        backend["balancingMode"]
            .as_str()
            .unwrap_or("UTILIZATION")
            .to_owned()
    };
    for backend in backends {
        let is_same = |other: &&Json| other["group"] == backend["group"];
        require(
            backends.iter().filter(is_same).count() == 1,
            "Duplicate instance groups in backends.",
        )?;
        require(
            region.is_empty() || region == region_of(scope_of(key_of(&backend["group"]))),
            "The group is in another region.",
        )?;
        require(
            mode(backend) != "RATE" || service["protocol"] != "TCP",
            "TCP does not support the balancing mode RATE.",
        )?;
        let has_limit = ["maxConnections", "maxConnectionsPerInstance"]
            .iter()
            .any(|field| backend[field].is_number());
        require(
            mode(backend) != "CONNECTION" || has_limit == is_proxied,
            "Exactly the proxies need a limit of connections.",
        )?;
        // Source: Terraform provider, `google_compute_region_backend_service`.
        let needs_scaler = is_proxied && !region.is_empty();
        require(
            !needs_scaler || backend["capacityScaler"].is_number(),
            "Managed backend services need a capacity scaler.",
        )?;
        let others = state
            .all("backendServices")
            .filter(|(other, _)| *other != key)
            .flat_map(|(_, it)| items(&it["backends"]));
        require(
            others.filter(is_same).all(|it| mode(it) == mode(backend)),
            "The group has another balancing mode elsewhere.",
        )?;
    }
    groups::check_load_balancing(state, &state.hidden.members, service)
}

pub(super) fn proxy(state: &State, key: &str, proxy: &mut Json) -> Outcome<()> {
    set_defaults(proxy, &json!({ "proxyHeader": "NONE" }));
    require(
        ["NONE", "PROXY_V1"].contains(&text(&proxy["proxyHeader"])),
        "Invalid value for field 'proxyHeader'.",
    )?;
    require(
        follow(state, &proxy["service"])["protocol"] == "TCP",
        "The backend service must have the protocol TCP.",
    )?;
    check_scope(key, &proxy["service"])
}

/// Source: discovery document, `ForwardingRule`.
pub(super) fn forwarding_rule(state: &mut State, key: &str, rule: &mut Json) -> Outcome<()> {
    set_defaults(
        rule,
        &json!({ "loadBalancingScheme": "EXTERNAL", "IPProtocol": "TCP", "networkTier": "PREMIUM" }),
    );
    let network = follow(state, &rule["subnetwork"])["network"].clone();
    set_defaults(rule, &json!({ "network": network }));
    if rule["backendService"].is_null() {
        check_scope(key, &rule["target"])?;
        let service = follow(state, &follow(state, &rule["target"])["service"]);
        require(
            service["loadBalancingScheme"] == rule["loadBalancingScheme"],
            "The backend service has another scheme.",
        )?;
        let port = networks::ports(&rule["portRange"]).filter(|(first, last)| first == last);
        let (port, _) = port.ok_or_else(|| {
            Refusal::invalid("The 'portRange' of a proxy must have exactly one port.")
        })?;
        rule["portRange"] = format!("{port}-{port}").into();
        require(
            scope_of(key) == "global"
                || networks::proxy_subnet(state, scope_of(key), &rule["network"]).is_some(),
            "An active proxy-only subnetwork is required in the same region and VPC as the \
             forwarding rule.",
        )?;
    }
    rule["IPAddress"] = address(state, key, rule)?;
    Ok(())
}

fn address(state: &mut State, key: &str, rule: &Json) -> Outcome {
    let wanted = &rule["IPAddress"];
    let is_internal = text(&rule["loadBalancingScheme"]).starts_with("INTERNAL");
    if wanted.is_null() {
        let address = if is_internal {
            addresses::internal(state, key, &rule["subnetwork"])?
        } else {
            addresses::external(state)
        };
        return Ok(json!(address));
    }
    let reserved = state
        .all("addresses")
        .find(|(_, it)| it["address"] == *wanted)
        .map_or(key_of(wanted), |(key, _)| key);
    let reserved = links::ready(state, reserved)?;
    check_scope(key, &reserved["selfLink"])?;
    require(
        is_internal == (reserved["addressType"] == "INTERNAL"),
        "The type of the address does not fit the scheme.",
    )?;
    let is_shared = !is_internal || reserved["purpose"] == "SHARED_LOADBALANCER_VIP";
    let mut others = state
        .all("forwardingRules")
        .filter(|(_, other)| other["IPAddress"] == reserved["address"]);
    let is_free = others.all(|(_, other)| is_shared && other["portRange"] != rule["portRange"]);
    require(
        is_free,
        "Specified IP address is in-use and would result in a conflict.",
    )?;
    Ok(reserved["address"].clone())
}

pub(super) fn act(
    state: &State,
    key: &str,
    object: &mut Json,
    verb: &str,
    mut body: Json,
) -> Outcome<()> {
    links::resolve(state, &mut body)?;
    // Internal proxies have no Cloud Armor, and regional TCP proxies cannot change (discovery
    // document).
    match (scope_of(key), kind_of(key), verb) {
        ("global", "backendServices", "setSecurityPolicy") => {
            object["securityPolicy"] = body["securityPolicy"].take();
            Ok(())
        }
        ("global", "targetTcpProxies", "setProxyHeader") => {
            object["proxyHeader"] = body["proxyHeader"].take();
            proxy(state, key, object)
        }
        _ => Err(Refusal::unsupported(verb)),
    }
}
