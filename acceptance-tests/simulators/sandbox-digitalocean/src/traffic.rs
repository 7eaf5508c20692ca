//! Connections through load balancers, and their health checks.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};

use ipnet::IpNet;
use sandbox_core::load_balancer::Route;
use sandbox_core::load_balancer::health::check_time;
use sandbox_core::load_balancer::ports::Port;
use serde_json::Value as Json;

use crate::api::firewalls::allows_load_balancer;
use crate::state::{State, items, text};

/// An empty allow list allows everyone.
fn allows(firewall: &Json, client: IpAddr) -> bool {
    let lists = |name: &str| {
        items(&firewall[name])
            .iter()
            .any(|entry| contains(text(entry), client))
    };
    !lists("deny") && (items(&firewall["allow"]).is_empty() || lists("allow"))
}

fn contains(entry: &str, client: IpAddr) -> bool {
    match entry.split_once(':') {
        Some(("ip", address)) => address.parse() == Ok(client),
        Some(("cidr", block)) => block
            .parse::<IpNet>()
            .is_ok_and(|block| block.contains(&client)),
        _ => false,
    }
}

pub(crate) fn ports(state: &State) -> BTreeMap<SocketAddrV4, Port> {
    let number = |json: &Json| {
        json.as_u64()
            .and_then(|port| u16::try_from(port).ok())
            .unwrap_or_default()
    };
    let mut ports = BTreeMap::new();
    for balancer in state.all("load_balancer") {
        let Ok(address) = text(&balancer["ip"]).parse::<Ipv4Addr>() else {
            continue;
        };
        let reach = |droplet: &Json, port: &Json| {
            let private_ip = text(&droplet["networks"]["v4"][1]["ip_address"])
                .parse()
                .ok()?;
            allows_load_balancer(state, droplet, &balancer["id"], number(port))
                .then(|| SocketAddrV4::new(private_ip, number(port)))
        };
        let is_target = |droplet: &&Json| {
            items(&droplet["tags"]).contains(&balancer["tag"])
                && droplet["vpc_uuid"] == balancer["vpc_uuid"]
        };
        for rule in items(&balancer["forwarding_rules"]) {
            // All ports share one health check (OpenAPI document).
            let targets = state
                .all("droplet")
                .filter(is_target)
                .filter_map(|droplet| {
                    Some((
                        reach(droplet, &balancer["health_check"]["port"])?,
                        reach(droplet, &rule["target_port"]).map_or(Route::Lost, Route::To),
                    ))
                });
            let firewall = balancer["firewall"].clone();
            let reject =
                Box::new(move |client| (!allows(&firewall, client)).then_some(Route::Lost));
            let check = &balancer["health_check"];
            let port = Port {
                check_time: check_time(
                    &check["check_interval_seconds"],
                    &check["healthy_threshold"],
                )
                .min(state.config.max_check_time),
                reject,
                targets: targets.collect(),
                idle_timeout: state.config.idle_timeout,
                startup_delay: state.config.balancer_delay,
            };
            ports.insert(
                SocketAddrV4::new(address, number(&rule["entry_port"])),
                port,
            );
        }
    }
    ports
}
