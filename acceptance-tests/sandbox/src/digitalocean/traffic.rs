//! Connections through load balancers, and their health checks.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use ipnet::IpNet;
use serde_json::Value as Json;

use super::api::firewalls::allows_load_balancer;
use super::state::{Shared, State, items, text};
use crate::load_balancer::{Listener, Route, Routes, accepts_connections};

const INTERVAL: Duration = Duration::from_millis(100);

/// A port of a load balancer.
#[derive(Default)]
struct Port {
    firewall: Json,
    /// Where each target is checked, and where it gets connections.
    targets: Vec<(SocketAddrV4, Route)>,
}

impl Routes for Mutex<Port> {
    fn choose(&self, client: SocketAddr, _: u16) -> Route {
        let port = self.lock().unwrap_or_else(PoisonError::into_inner);
        let lists = |name: &str| items(&port.firewall[name]).iter().any(|entry| contains(text(entry), client.ip()));
        // An empty allow list allows everyone.
        if lists("deny") || !(items(&port.firewall["allow"]).is_empty() || lists("allow")) {
            return Route::Lost;
        }
        port.targets.get(rand::random_range(0..port.targets.len().max(1))).map_or(Route::Refused, |(_, route)| *route)
    }
}

fn contains(entry: &str, client: IpAddr) -> bool {
    match entry.split_once(':') {
        Some(("ip", address)) => address.parse() == Ok(client),
        Some(("cidr", block)) => block.parse::<IpNet>().is_ok_and(|block| block.contains(&client)),
        _ => false,
    }
}

/// Opens and closes the ports of load balancers, and checks their targets. Never returns.
pub(super) async fn run(state: Shared) {
    let mut open: BTreeMap<SocketAddrV4, (Arc<Mutex<Port>>, Listener)> = BTreeMap::new();
    loop {
        let ports = ports(&state.lock());
        open.retain(|address, _| ports.contains_key(address));
        for (address, mut port) in ports {
            for (check, route) in std::mem::take(&mut port.targets) {
                if accepts_connections(*address.ip(), check, Duration::from_secs(1)).await {
                    port.targets.push((check, route));
                }
            }
            if let Some((current, _)) = open.get(&address) {
                *current.lock().unwrap_or_else(PoisonError::into_inner) = port;
            } else {
                let port = Arc::new(Mutex::new(port));
                open.insert(address, (Arc::clone(&port), Listener::open(*address.ip(), address.port(), port).await));
            }
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

fn ports(state: &State) -> BTreeMap<SocketAddrV4, Port> {
    let number = |json: &Json| json.as_u64().and_then(|port| u16::try_from(port).ok()).unwrap_or_default();
    let mut ports = BTreeMap::new();
    for balancer in state.all("load_balancer") {
        let Ok(address) = text(&balancer["ip"]).parse::<Ipv4Addr>() else { continue };
        let reach = |droplet: &Json, port: &Json| {
            let private_ip = text(&droplet["networks"]["v4"][1]["ip_address"]).parse().ok()?;
            allows_load_balancer(state, droplet, &balancer["id"], number(port))
                .then(|| SocketAddrV4::new(private_ip, number(port)))
        };
        let is_target =
            |droplet: &&Json| items(&droplet["tags"]).contains(&balancer["tag"]) && droplet["vpc_uuid"] == balancer["vpc_uuid"];
        for rule in items(&balancer["forwarding_rules"]) {
            // All ports share one health check (API).
            let targets = state.all("droplet").filter(is_target).filter_map(|droplet| {
                Some((
                    reach(droplet, &balancer["health_check"]["port"])?,
                    reach(droplet, &rule["target_port"]).map_or(Route::Lost, Route::To),
                ))
            });
            let port = Port { firewall: balancer["firewall"].clone(), targets: targets.collect() };
            ports.insert(SocketAddrV4::new(address, number(&rule["entry_port"])), port);
        }
    }
    ports
}
