//! Quotas of the project and of its regions (docs, "Allocation quotas").

use sandbox_core::json::{items, number, text};
use serde_json::{Value as Json, json};

use super::catalog::{machine_types, region_of};
use crate::state::{State, kind_of, scope_of};
use crate::wire::{Outcome, Refusal, last_part};

const REGIONAL: [&str; 6] = [
    "CPUS",
    "INSTANCES",
    "INSTANCE_GROUPS",
    "IN_USE_ADDRESSES",
    "N2_CPUS",
    "SSD_TOTAL_GB",
];
const GLOBAL: [&str; 10] = [
    "BACKEND_SERVICES",
    "CPUS_ALL_REGIONS",
    "FIREWALLS",
    "FORWARDING_RULES",
    "HEALTH_CHECKS",
    "IMAGES",
    "NETWORKS",
    "SECURITY_POLICIES",
    "STATIC_ADDRESSES",
    "TARGET_TCP_PROXIES",
];
const UNREACHED: u64 = 1_000_000;

/// Returns how much of a quota an object uses.
fn cost(metric: &str, key: &str, object: &Json) -> u64 {
    let machine_type = last_part(text(&object["machineType"]));
    let cpus = || {
        machine_types(scope_of(key))
            .iter()
            .find(|it| it["name"] == machine_type)
            .map_or(0, |it| number(&it["guestCpus"]))
    };
    match (metric, kind_of(key)) {
        ("CPUS", "instances") if machine_type.starts_with("e2-") => cpus(),
        ("N2_CPUS", "instances") if machine_type.starts_with("n2-") => cpus(),
        ("CPUS_ALL_REGIONS", "instances") => cpus(),
        ("IN_USE_ADDRESSES", "instances") => {
            items(&object["networkInterfaces"][0]["accessConfigs"]).len() as u64
        }
        ("INSTANCES", "instances")
        | ("INSTANCE_GROUPS", "instanceGroups")
        | ("IN_USE_ADDRESSES", "routers") => 1,
        ("SSD_TOTAL_GB", "disks")
            if ["pd-balanced", "pd-ssd"].contains(&last_part(text(&object["type"]))) =>
        {
            number(&object["sizeGb"])
        }
        ("BACKEND_SERVICES", "backendServices")
        | ("FIREWALLS", "firewalls")
        | ("FORWARDING_RULES", "forwardingRules")
        | ("HEALTH_CHECKS", "healthChecks")
        | ("IMAGES", "images")
        | ("NETWORKS", "networks")
        | ("SECURITY_POLICIES", "securityPolicies")
        | ("STATIC_ADDRESSES", "addresses")
        | ("TARGET_TCP_PROXIES", "targetTcpProxies") => (scope_of(key) == "global").into(),
        _ => 0,
    }
}

fn usage(state: &State, metric: &str, scope: &str) -> u64 {
    let counts =
        |key: &str| GLOBAL.contains(&metric) || region_of(scope_of(key)) == region_of(scope);
    state
        .objects
        .iter()
        .filter(|(key, _)| counts(key))
        .map(|(key, object)| cost(metric, key, object))
        .sum()
}

fn limit(state: &State, metric: &str) -> Option<u64> {
    match metric {
        "INSTANCES" => state.config.instance_quota.map(|limit| limit as u64),
        _ => state.config.quotas.get(metric).copied(),
    }
}

/// Returns the field `quotas` of a region, or for `global` that of the project.
pub(super) fn report(state: &State, scope: &str) -> Json {
    let metrics: &[&str] = if scope == "global" {
        &GLOBAL
    } else {
        &REGIONAL
    };
    let describe = |metric: &&str| {
        let limit = limit(state, metric).unwrap_or(UNREACHED);
        json!({ "metric": metric, "limit": limit, "usage": usage(state, metric, scope) })
    };
    json!({ "quotas": metrics.iter().map(describe).collect::<Json>() })
}

/// Fails the operation that creates an object if it exceeds a quota.
pub(super) fn check(state: &State, key: &str, object: &Json) -> Outcome<()> {
    for metric in REGIONAL.into_iter().chain(GLOBAL) {
        let Some(limit) = limit(state, metric) else {
            continue;
        };
        let cost = cost(metric, key, object);
        if cost > 0 && usage(state, metric, scope_of(key)) + cost > limit {
            let message = format!("Quota '{metric}' exceeded.  Limit: {limit}.0");
            return Err(Refusal::late(403, "QUOTA_EXCEEDED", message));
        }
    }
    Ok(())
}
