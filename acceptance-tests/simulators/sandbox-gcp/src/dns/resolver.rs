//! The answers of Cloud DNS. Routing policies follow real health checks.

use std::time::Duration;

use sandbox_core::json::{items, number, text};
use sandbox_core::{dns_names, https_probe};
use serde_json::Value as Json;

use super::records::health_check;
use crate::state::Shared;

fn addresses(values: &Json) -> Vec<String> {
    items(values).iter().map(|it| text(it).to_owned()).collect()
}

/// Returns the addresses of a policy in groups, with the preferred group first.
fn groups(policy: &Json) -> [Vec<String>; 2] {
    let failover = &policy["primaryBackup"];
    let others = [
        &failover["backupGeoTargets"],
        &policy["geo"],
        &policy["wrr"],
    ]
    .into_iter()
    .flat_map(|list| items(&list["items"]))
    .flat_map(|item| addresses(&item["healthCheckedTargets"]["externalEndpoints"]));
    [
        addresses(&failover["primaryTargets"]["externalEndpoints"]),
        others.collect(),
    ]
}

/// Only the status 200 passes (docs, "Health checks overview").
async fn passes(check: &Json, address: &str) -> bool {
    let request = &check["httpsHealthCheck"];
    let port = number(&request["port"]).try_into().unwrap_or(443);
    let limit = Duration::from_secs(number(&check["timeoutSec"]));
    https_probe::status(address, port, text(&request["requestPath"]), limit).await == Some(200)
}

/// Returns all addresses with which Cloud DNS can answer. If none is healthy, it "behaves as if all
/// endpoints are healthy" (docs, "DNS routing policies and health checks").
pub(crate) async fn resolve(state: &Shared, name: &str) -> Vec<String> {
    let (groups, check) = {
        let state = state.lock();
        let names = state
            .all("rrsets")
            .map(|(_, it)| text(&it["name"]).to_owned());
        let source = dns_names::source(&format!("{name}."), &names.collect::<Vec<_>>());
        let Ok(record) = state.get(&format!("rrsets/{source} A")) else {
            return Vec::new();
        };
        let Some(policy) = record.get("routingPolicy") else {
            return addresses(&record["rrdatas"]);
        };
        let check = health_check(&state, policy).cloned().unwrap_or_default();
        (groups(policy), check)
    };
    for group in &groups {
        let mut healthy = Vec::new();
        for address in group {
            if passes(&check, address).await {
                healthy.push(address.clone());
            }
        }
        if !healthy.is_empty() {
            return healthy;
        }
    }
    let first = groups.into_iter().find(|group| !group.is_empty());
    first.unwrap_or_default()
}
