//! IP addresses.

use std::net::Ipv4Addr;

use ipnet::Ipv4Net;
use sandbox_core::json::{set_defaults, text};
use serde_json::{Value as Json, json};

use super::catalog::region_of;
use super::links::{follow, key_of};
use crate::state::{State, scope_of};
use crate::wire::{Outcome, Refusal, require};

pub(super) fn external(state: &mut State) -> Ipv4Addr {
    state.last_address = Ipv4Addr::from_bits(state.last_address.to_bits() + 1);
    state.last_address
}

/// Returns a free address in a subnet for the object with this key.
pub(super) fn internal(state: &mut State, key: &str, subnet: &Json) -> Outcome<Ipv4Addr> {
    let is_in_region = region_of(scope_of(key_of(subnet))) == region_of(scope_of(key));
    let start = state.number() as usize;
    let subnet = follow(state, subnet);
    require(
        is_in_region && subnet["purpose"] == "PRIVATE",
        "The subnet must be a regular one in the same region.",
    )?;
    let range = text(&subnet["ipCidrRange"])
        .parse::<Ipv4Net>()
        .unwrap_or_default();
    let used = state.objects.values().flat_map(|it| {
        [
            &it["address"],
            &it["IPAddress"],
            &it["networkInterfaces"][0]["networkIP"],
        ]
    });
    let used: Vec<Ipv4Addr> = used
        .filter_map(|address| text(address).parse().ok())
        .collect();
    // The first two and the last two addresses are reserved (docs).
    let usable = range.hosts().skip(1).take(range.hosts().count() - 2);
    let free = usable
        .clone()
        .skip(start)
        .chain(usable)
        .find(|address| !used.contains(address));
    free.ok_or_else(|| {
        Refusal::late(
            400,
            "IP_SPACE_EXHAUSTED",
            format!("IP space of '{range}' is exhausted."),
        )
    })
}

pub(super) fn reserve(state: &mut State, key: &str, object: &mut Json) -> Outcome<()> {
    require(
        object["address"].is_null(),
        "The sandbox chooses all addresses.",
    )?;
    set_defaults(
        object,
        &json!({ "addressType": "EXTERNAL", "networkTier": "PREMIUM" }),
    );
    let address = if object["addressType"] == "INTERNAL" {
        internal(state, key, &object["subnetwork"])?
    } else {
        external(state)
    };
    object["address"] = json!(address);
    Ok(())
}
