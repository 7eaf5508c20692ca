//! VPCs. The rules are from the OpenAPI document and the page "VPC Limits", except that loopback
//! addresses count as private.

use std::net::Ipv4Addr;
use std::time::Instant;

use ipnet::Ipv4Net;
use sandbox_core::random::uuid;
use sandbox_core::site::check_network;
use serde_json::{Value as Json, json};

use super::catalog;
use crate::state::{Refusal, State, merge, require, text};

/// The second byte of the block `10.N.0.0/16` that each region reserves.
const RESERVED: [(&str, u8); 13] = [
    ("nyc1", 10),
    ("nyc2", 13),
    ("sgp1", 15),
    ("lon1", 16),
    ("nyc3", 17),
    ("ams3", 18),
    ("fra1", 19),
    ("tor1", 29),
    ("sfo2", 46),
    ("blr1", 47),
    ("sfo3", 48),
    ("syd1", 49),
    ("atl1", 50),
];

pub(super) fn range(vpc: &Json) -> Option<Ipv4Net> {
    text(&vpc["ip_range"]).parse().ok()
}

/// Returns the VPC that a new Droplet or load balancer asks for.
pub(super) fn of_member<'s>(state: &'s State, body: &Json) -> Result<&'s Json, Refusal> {
    state
        .get("vpc", text(&body["vpc_uuid"]))
        .filter(|vpc| vpc["region"] == body["region"])
        .ok_or_else(|| Refusal::invalid("The region has no such VPC"))
}

pub(super) fn create(state: &mut State, body: &Json) -> Result<Json, Refusal> {
    catalog::region(&body["region"])?;
    require(
        state.all("vpc").all(|other| other["name"] != body["name"]),
        "a VPC with the same name already exists",
    )?;
    require(
        text(&body["description"]).len() <= 255,
        "description is too long",
    )?;
    if let Some(requested) = range(body) {
        check_network(state.vpc_network, requested).map_err(|it| Refusal::invalid(&it))?;
    }
    // A block must not overlap with a VPC in any region.
    let is_free = |block: &Ipv4Net| {
        state
            .all("vpc")
            .filter_map(range)
            .all(|other| !other.contains(block) && !block.contains(&other))
    };
    let automatic = || {
        (116..=255)
            .map(|byte| Ipv4Net::new_assert(Ipv4Addr::new(10, byte, 0, 0), 20))
            .find(is_free)
    };
    let block = range(body)
        .or_else(automatic)
        .filter(is_free)
        .ok_or_else(|| {
            Refusal::invalid("This range overlaps with another VPC network in your account")
        })?;
    require(
        (block.addr().is_private() || block.addr().is_loopback())
            && (16..=28).contains(&block.prefix_len()),
        "invalid ip_range",
    )?;
    let [first, second, ..] = block.addr().octets();
    require(
        first != 10 || !RESERVED.contains(&(text(&body["region"]), second)),
        "ip_range overlaps with a range that is reserved in this region",
    )?;
    let is_first = state
        .all("vpc")
        .all(|other| other["region"] != body["region"]);
    let mut vpc =
        json!({ "id": uuid(), "description": "", "ip_range": block, "default": is_first });
    merge(&mut vpc, body);
    Ok(state.insert("vpc", vpc))
}

pub(super) fn update(state: &mut State, id: &str, body: &Json) -> Result<Json, Refusal> {
    require(body["default"] != false, "default cannot be unset")?;
    require(
        text(&body["description"]).len() <= 255,
        "description is too long",
    )?;
    let region = state.get_mut("vpc", id)?["region"].clone();
    if body["default"] == true {
        for (_, other) in state
            .objects
            .iter_mut()
            .filter(|(key, other)| key.0 == "vpc" && other["region"] == region)
        {
            other["default"] = false.into();
        }
    }
    let vpc = state.get_mut("vpc", id)?;
    merge(vpc, body);
    Ok(vpc.clone())
}

pub(super) fn delete(state: &mut State, id: &str, _: &Json) -> Result<Json, Refusal> {
    if state.get_mut("vpc", id)?["default"] == true {
        return Err(Refusal::new(
            403,
            "forbidden",
            "Can not delete default VPCs",
        ));
    }
    // Deleted members count for a while (Terraform provider).
    if state
        .objects
        .values()
        .any(|member| member["vpc_uuid"] == id)
        || state
            .busy_vpcs
            .get(id)
            .is_some_and(|until| *until > Instant::now())
    {
        return Err(Refusal::new(
            403,
            "forbidden",
            "Can not delete VPC with members",
        ));
    }
    state.remove("vpc", id)
}
