//! Networks, subnets, firewall rules and Cloud NAT.

use ipnet::{IpNet, Ipv4Net};
use sandbox_core::json::{items, number, set_defaults, text};
use sandbox_core::site::check_network;
use serde_json::{Value as Json, json};

use super::links::{follow, key_of};
use crate::state::{State, scope_of};
use crate::wire::{Outcome, Refusal, is_name, require};

/// Reads a CIDR block or an address.
pub(super) fn block(json: &Json) -> Option<IpNet> {
    text(json)
        .parse()
        .ok()
        .or_else(|| text(json).parse::<std::net::IpAddr>().ok().map(IpNet::from))
}

pub(super) fn network(network: &mut Json) -> Outcome<()> {
    // Without the field, the request is for a legacy network (discovery document).
    require(
        network["autoCreateSubnetworks"] == false,
        "The sandbox has only networks in custom mode.",
    )?;
    set_defaults(
        network,
        &json!({ "mtu": 1460, "routingConfig": { "routingMode": "REGIONAL" } }),
    );
    Ok(())
}

pub(super) fn subnetwork(state: &State, key: &str, subnet: &mut Json) -> Outcome<()> {
    let is_for_proxies = subnet["purpose"] == "REGIONAL_MANAGED_PROXY";
    // Docs, "Proxy-only subnets".
    let longest = if is_for_proxies { 26 } else { 29 };
    let range = text(&subnet["ipCidrRange"])
        .parse::<Ipv4Net>()
        .ok()
        .filter(|it| *it == it.trunc() && it.prefix_len() <= longest);
    let range =
        range.ok_or_else(|| Refusal::invalid("Invalid value for field 'resource.ipCidrRange'."))?;
    check_network(state.vpc_network, range).map_err(Refusal::invalid)?;
    let range = IpNet::V4(range);
    require(
        subnet["network"].is_string(),
        "Required field 'resource.network' not specified",
    )?;
    require(
        is_for_proxies == subnet["role"].is_string(),
        "Exactly the proxy-only subnets must have a role.",
    )?;
    require(
        !is_for_proxies || subnet["privateIpGoogleAccess"] != true,
        "Proxy-only subnets have no Private Google Access.",
    )?;
    for (name, other) in state
        .all("subnetworks")
        .filter(|(name, other)| *name != key && other["network"] == subnet["network"])
    {
        if block(&other["ipCidrRange"])
            .is_some_and(|other| other.contains(&range) || range.contains(&other))
        {
            return Err(Refusal::late(
                400,
                "INVALID_USAGE",
                format!("{range} conflicts with existing subnetwork '{name}'."),
            ));
        }
        let is_second = scope_of(name) == scope_of(key)
            && other["role"] == "ACTIVE"
            && subnet["role"] == "ACTIVE";
        require(
            !is_second,
            "The network already has an active proxy-only subnet in this region.",
        )?;
    }
    set_defaults(
        subnet,
        &json!({ "purpose": "PRIVATE", "stackType": "IPV4_ONLY", "gatewayAddress": range.hosts().next() }),
    );
    Ok(())
}

/// Returns the proxy-only subnet of a network in a region.
pub(super) fn proxy_subnet<'s>(state: &'s State, scope: &str, network: &Json) -> Option<&'s Json> {
    let mut subnets = state
        .all("subnetworks")
        .filter(|(key, _)| scope_of(key) == scope)
        .map(|(_, subnet)| subnet);
    subnets.find(|subnet| subnet["network"] == *network && subnet["role"] == "ACTIVE")
}

pub(super) fn ports(range: &Json) -> Option<(u16, u16)> {
    let (first, last) = text(range)
        .split_once('-')
        .unwrap_or((text(range), text(range)));
    Some((first.parse().ok()?, last.parse().ok()?))
}

pub(super) fn firewall(rule: &mut Json) -> Outcome<()> {
    require(
        rule["network"].is_string(),
        "The project has no default network.",
    )?;
    require(
        rule["allowed"].is_null() != rule["denied"].is_null(),
        "Exactly one of 'allowed' and 'denied' must be specified.",
    )?;
    for entry in items(&rule["allowed"]).iter().chain(items(&rule["denied"])) {
        let has_ports = ["tcp", "udp", "sctp"].contains(&text(&entry["IPProtocol"]));
        require(
            items(&entry["ports"])
                .iter()
                .all(|it| has_ports && ports(it).is_some()),
            "Invalid ports for this protocol.",
        )?;
    }
    let ranges: Option<Vec<_>> = items(&rule["sourceRanges"])
        .iter()
        .map(|range| Some(block(range)?.addr().is_ipv4()))
        .collect();
    require(
        ranges.is_some_and(|it| it.windows(2).all(|pair| pair[0] == pair[1])),
        "Ranges must be all IPv4 or all IPv6.",
    )?;
    let mut tags = items(&rule["sourceTags"])
        .iter()
        .chain(items(&rule["targetTags"]));
    require(
        tags.all(|tag| is_name(text(tag))),
        "Tags must comply with RFC 1035.",
    )?;
    set_defaults(
        rule,
        &json!({ "direction": "INGRESS", "priority": 1000, "disabled": false }),
    );
    // A rule without a source is open to everyone (docs).
    if rule["direction"] == "INGRESS"
        && rule["sourceTags"].is_null()
        && rule["sourceServiceAccounts"].is_null()
    {
        set_defaults(rule, &json!({ "sourceRanges": ["0.0.0.0/0"] }));
    }
    Ok(())
}

/// Whether all of these blocks can open a TCP connection to an instance.
pub(super) fn allows(state: &State, instance: &Json, sources: &Json, port: u16) -> bool {
    let has_port = |entry: &Json| {
        let mut ranges = items(&entry["ports"]).iter().filter_map(ports);
        ["tcp", "all"].contains(&text(&entry["IPProtocol"]))
            && (entry["ports"].is_null()
                || ranges.any(|(first, last)| (first..=last).contains(&port)))
    };
    let applies = |rule: &Json, source: IpNet| {
        let targets = items(&rule["targetTags"]);
        rule["network"] == instance["networkInterfaces"][0]["network"]
            && rule["direction"] == "INGRESS"
            && rule["disabled"] == false
            && (targets.is_empty()
                || targets
                    .iter()
                    .any(|tag| items(&instance["tags"]["items"]).contains(tag)))
            && items(&rule["allowed"])
                .iter()
                .chain(items(&rule["denied"]))
                .any(has_port)
            && items(&rule["sourceRanges"])
                .iter()
                .filter_map(block)
                .any(|range| range.contains(&source))
    };
    items(sources).iter().map(block).all(|source| {
        let rules = state
            .all("firewalls")
            .filter(|(_, rule)| source.is_some_and(|source| applies(rule, source)));
        rules
            .map(|(_, rule)| (number(&rule["priority"]), rule["denied"].is_null()))
            .min()
            .is_some_and(|(_, allows)| allows)
    })
}

fn serves_all(nat: &Json) -> bool {
    text(&nat["sourceSubnetworkIpRangesToNat"]).starts_with("ALL_SUBNETWORKS")
}

fn gateways<'s>(
    state: &'s State,
    scope: &'s str,
    network: &'s Json,
) -> impl Iterator<Item = (&'s String, &'s Json)> {
    let routers = state
        .all("routers")
        .filter(move |(key, router)| scope_of(key) == scope && router["network"] == *network);
    routers.flat_map(|(key, router)| items(&router["nats"]).iter().map(move |nat| (key, nat)))
}

/// Source: discovery document, `RouterNat`.
pub(super) fn router(state: &State, key: &str, router: &Json) -> Outcome<()> {
    require(
        router["network"].is_string(),
        "Required field 'resource.network' not specified",
    )?;
    for nat in items(&router["nats"]) {
        require(
            is_name(text(&nat["name"])),
            "The name of a NAT gateway must comply with RFC 1035.",
        )?;
        let option = if nat["natIps"].is_null() {
            "AUTO_ONLY"
        } else {
            "MANUAL_ONLY"
        };
        require(
            nat["natIpAllocateOption"] == option,
            "'natIpAllocateOption' does not fit 'natIps'.",
        )?;
        let is_usable = |ip: &Json| {
            scope_of(key_of(ip)) == scope_of(key) && follow(state, ip)["addressType"] == "EXTERNAL"
        };
        require(
            items(&nat["natIps"]).iter().all(is_usable),
            "NAT addresses must be external, and in the router's region.",
        )?;
        require(
            serves_all(nat) == nat["subnetworks"].is_null(),
            "'sourceSubnetworkIpRangesToNat' does not fit 'subnetworks'.",
        )?;
        let is_valid = |field: &&str| {
            nat.get(field)
                .map(number)
                .is_none_or(|ports| ports >= 32 && ports.is_power_of_two())
        };
        require(
            nat["enableDynamicPortAllocation"] != true
                || ["minPortsPerVm", "maxPortsPerVm"].iter().all(is_valid),
            "With dynamic port allocation, the numbers of ports must be powers of two from 32.",
        )?;
        let mut others =
            gateways(state, scope_of(key), &router["network"]).filter(|(other, _)| *other != key);
        require(
            !others.any(|(_, other)| serves_all(nat) || serves_all(other)),
            "Another NAT gateway serves these subnets.",
        )?;
    }
    Ok(())
}

/// Whether an interface has an external address or Cloud NAT.
pub(super) fn reaches_internet(state: &State, interface: &Json) -> bool {
    let subnet = key_of(&interface["subnetwork"]);
    let serves = |nat: &Json| {
        serves_all(nat)
            || items(&nat["subnetworks"])
                .iter()
                .any(|it| key_of(&it["name"]) == subnet)
    };
    interface["accessConfigs"].is_array()
        || gateways(state, scope_of(subnet), &interface["network"]).any(|(_, nat)| serves(nat))
}
