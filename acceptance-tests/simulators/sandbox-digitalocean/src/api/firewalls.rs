//! Firewalls. Their tags select Droplets, and they block what no rule allows, in both directions
//! (OpenAPI document).

use sandbox_core::random::uuid;
use serde_json::{Value as Json, json};

use super::tags;
use crate::state::{Refusal, State, items, merge, require, text};

pub(super) fn create(state: &mut State, body: &Json) -> Result<Json, Refusal> {
    let id = uuid();
    let firewall = build(state, &id, body)?;
    Ok(state.insert("firewall", firewall))
}

/// Resets what the request leaves out (OpenAPI document).
pub(super) fn update(state: &mut State, id: &str, body: &Json) -> Result<Json, Refusal> {
    let firewall = build(state, id, body)?;
    state.get_mut("firewall", id)?.clone_from(&firewall);
    Ok(firewall)
}

/// Removes tags or Droplets.
pub(super) fn deselect(state: &mut State, id: &str, body: &Json) -> Result<Json, Refusal> {
    let firewall = state.get_mut("firewall", id)?;
    for field in ["tags", "droplet_ids"] {
        if let Some(selectors) = firewall[field].as_array_mut() {
            selectors.retain(|selector| !items(&body[field]).contains(selector));
        }
    }
    Ok(Json::Null)
}

fn build(state: &mut State, id: &str, body: &Json) -> Result<Json, Refusal> {
    let rules = [
        items(&body["inbound_rules"]),
        items(&body["outbound_rules"]),
    ]
    .concat();
    // Limits from the docs.
    require(
        (1..=50).contains(&rules.len()) && items(&body["tags"]).len() <= 5,
        "too many or too few rules or tags",
    )?;
    for selector in rules.iter().map(|rule| &rule["sources"]).chain([body]) {
        items(&selector["tags"])
            .iter()
            .try_for_each(|tag| tags::require_existing(state, tag))?;
        let balancers = items(&selector["load_balancer_uids"]);
        require(
            balancers
                .iter()
                .all(|id| state.get("load_balancer", text(id)).is_some()),
            "load balancer does not exist",
        )?;
    }
    let mut firewall =
        json!({ "tags": [], "droplet_ids": null, "inbound_rules": [], "outbound_rules": [] });
    merge(&mut firewall, body);
    for direction in ["inbound_rules", "outbound_rules"] {
        firewall[direction]
            .as_array_mut()
            .into_iter()
            .flatten()
            .try_for_each(store_ports)?;
    }
    merge(&mut firewall, &json!({ "id": id, "status": "waiting" }));
    state.complete_later("firewall", id.to_owned(), json!({ "status": "succeeded" }));
    Ok(firewall)
}

/// Responses have `0` for all ports, which requests must not (digitalocean/api-v2#171). ICMP takes
/// none (digitalocean/doctl#278).
fn store_ports(rule: &mut Json) -> Result<(), Refusal> {
    let ports = text(&rule["ports"]);
    require(
        ports != "0" && ports.is_empty() == (rule["protocol"] == "icmp"),
        "You must specify a positive value for ports.",
    )?;
    if matches!(ports, "" | "all") {
        rule["ports"] = "0".into();
    }
    Ok(())
}

pub(super) fn allows_outbound(state: &State, droplet: &Json, port: (&str, u16)) -> bool {
    allows(state, droplet, "outbound_rules", port, |rule| {
        is_everyone(&rule["destinations"])
    })
}

pub(crate) fn allows_load_balancer(state: &State, droplet: &Json, id: &Json, port: u16) -> bool {
    allows(state, droplet, "inbound_rules", ("tcp", port), |rule| {
        is_everyone(&rule["sources"]) || items(&rule["sources"]["load_balancer_uids"]).contains(id)
    })
}

fn is_everyone(peers: &Json) -> bool {
    items(&peers["addresses"])
        .iter()
        .any(|address| address == "0.0.0.0/0")
}

fn allows(
    state: &State,
    droplet: &Json,
    direction: &str,
    (protocol, port): (&str, u16),
    has_peer: impl Fn(&Json) -> bool,
) -> bool {
    let applies = |firewall: &&Json| {
        items(&firewall["tags"])
            .iter()
            .any(|tag| items(&droplet["tags"]).contains(tag))
    };
    let mut firewalls = state.all("firewall").filter(applies).peekable();
    let has_port = |rule: &Json| {
        rule["protocol"] == protocol
            && text(&rule["ports"])
                .parse()
                .is_ok_and(|own: u16| own == 0 || own == port)
    };
    firewalls.peek().is_none()
        || firewalls
            .flat_map(|firewall| items(&firewall[direction]))
            .any(|rule| has_port(rule) && has_peer(rule))
}
