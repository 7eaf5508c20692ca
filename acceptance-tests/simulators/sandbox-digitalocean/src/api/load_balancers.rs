//! Load balancers. They have no address until they are `active`, and can end as `errored` (OpenAPI
//! document).

use std::net::Ipv4Addr;

use sandbox_core::random::uuid;
use serde_json::{Value as Json, json};

use super::{catalog, tags, vpcs};
use crate::state::{Refusal, State, items, merge, require};

const KIND: &str = "load_balancer";

pub(super) fn create(state: &mut State, body: &Json) -> Result<Json, Refusal> {
    let has_room = state.all(KIND).count() < state.config.load_balancer_limit;
    require(has_room, "You have reached your load balancer limit")?;
    let mut balancer = build(state, body)?;
    let id = uuid();
    merge(&mut balancer, &json!({ "id": id, "ip": "" }));
    let address = Ipv4Addr::from_bits(state.load_balancer_base.to_bits() + state.number());
    let outcome = if state.config.failing_kind == Some(KIND) {
        json!({ "status": "errored" })
    } else {
        json!({ "status": "active", "ip": address })
    };
    state.complete_later(KIND, id, outcome);
    Ok(state.insert(KIND, balancer))
}

/// Resets what the request leaves out (OpenAPI document).
pub(super) fn update(state: &mut State, id: &str, body: &Json) -> Result<Json, Refusal> {
    let mut balancer = build(state, body)?;
    let existing = state.get_mut(KIND, id)?;
    // digitalocean/openapi#1173.
    if existing["status"] != "active" {
        return Err(Refusal::new(
            403,
            "forbidden",
            "Load Balancer can't be updated while it processes previous actions",
        ));
    }
    merge(&mut balancer, &json!({ "id": id, "ip": existing["ip"] }));
    existing.clone_from(&balancer);
    state.complete_later(KIND, id.to_owned(), json!({ "status": "active" }));
    Ok(balancer)
}

fn build(state: &State, body: &Json) -> Result<Json, Refusal> {
    vpcs::of_member(state, body)?;
    tags::require_existing(state, &body["tag"])?;
    require(
        body["droplet_ids"].is_null(),
        "tag and droplet_ids are mutually exclusive",
    )?;
    let mut balancer = json!({
        "type": "REGIONAL",
        "size_unit": 1,
        "http_idle_timeout_seconds": 60,
        "enable_proxy_protocol": false,
        "firewall": {},
    });
    let defaults = balancer.clone();
    merge(&mut balancer, body);
    if let Some(field) = state.config.ignored_field {
        balancer[field] = defaults[field].clone();
    }
    merge(
        &mut balancer,
        &json!({ "region": catalog::region(&body["region"])?, "status": "new" }),
    );
    require(
        balancer["type"] == "REGIONAL",
        "The sandbox has no network load balancers, whose packets Talos would drop",
    )?;
    let rules = items(&body["forwarding_rules"]);
    let check = &body["health_check"];
    let is_tcp = |rule: &Json| rule["entry_protocol"] == "tcp" && rule["target_protocol"] == "tcp";
    require(
        !rules.is_empty() && rules.iter().all(is_tcp) && check["protocol"] == "tcp",
        "The sandbox has only TCP",
    )?;
    // Limits from the Terraform provider.
    for (field, range) in [
        ("check_interval_seconds", 3..=300),
        ("response_timeout_seconds", 3..=300),
        ("healthy_threshold", 2..=10),
        ("unhealthy_threshold", 2..=10),
    ] {
        require(
            check[field]
                .as_u64()
                .is_none_or(|value| range.contains(&value)),
            &format!("{field} is out of range"),
        )?;
    }
    Ok(balancer)
}
