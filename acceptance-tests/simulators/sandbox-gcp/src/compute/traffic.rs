//! Connections through load balancers, and their health checks.
//!
//! Only proxies carry traffic. A passthrough load balancer needs a local route for its address,
//! which Talos never adds (siderolabs/talos#4109).

use std::collections::BTreeMap;
use std::net::SocketAddrV4;
use std::time::Duration;

use sandbox_core::json::{items, text};
use sandbox_core::load_balancer::Route;
use sandbox_core::load_balancer::health::check_time;
use sandbox_core::load_balancer::ports::Port;
use serde_json::{Value as Json, json};

use super::links::{follow, key_of};
use super::load_balancers::probe;
use super::{armor, networks};
use crate::state::{State, scope_of};
use crate::wire::{Outcome, require};

/// Sources of health checks, and of connections from global proxies (docs). Firewall rules never
/// see the client.
const GOOGLE: [&str; 2] = ["35.191.0.0/16", "130.211.0.0/22"];

struct Target<'s> {
    instance: &'s Json,
    port: u16,
    /// Where it is checked and where it gets connections, if the firewall allows that.
    check: Option<SocketAddrV4>,
    address: Option<SocketAddrV4>,
}

fn targets<'s>(state: &'s State, service: &Json, group: &Json) -> Vec<Target<'s>> {
    // Ports default to 80 (discovery document).
    let port_of = |json: &Json| {
        json["port"]
            .as_u64()
            .and_then(|port| u16::try_from(port).ok())
            .unwrap_or(80)
    };
    let named = items(&follow(state, group)["namedPorts"])
        .iter()
        .find(|named| named["name"] == service["portName"]);
    let port = port_of(named.unwrap_or(&Json::Null));
    let probe = probe(follow(state, &service["healthChecks"][0]));
    let checked = if probe["portSpecification"] == "USE_SERVING_PORT" {
        port
    } else {
        port_of(probe)
    };
    let proxies = networks::proxy_subnet(
        state,
        scope_of(key_of(&service["selfLink"])),
        &follow(state, group)["network"],
    );
    let google = json!(GOOGLE);
    let proxies = proxies.map(|subnet| json!([subnet["ipCidrRange"]]));
    let target = |instance: &'s Json| {
        let address = text(&instance["networkInterfaces"][0]["networkIP"])
            .parse()
            .ok();
        let reach = |from: &Json, port| {
            networks::allows(state, instance, from, port)
                .then_some(SocketAddrV4::new(address?, port))
        };
        Target {
            instance,
            port,
            check: reach(&google, checked),
            address: reach(proxies.as_ref().unwrap_or(&google), port),
        }
    };
    state
        .members(key_of(group))
        .filter(|member| {
            !state
                .hidden
                .draining
                .iter()
                .any(|(_, other)| other == *member)
        })
        .filter_map(|member| state.objects.get(member))
        .map(target)
        .collect()
}

pub(crate) fn ports(state: &State) -> BTreeMap<SocketAddrV4, Port> {
    let port = |(_, rule): (&String, &Json)| {
        let address = SocketAddrV4::new(
            text(&rule["IPAddress"]).parse().ok()?,
            networks::ports(&rule["portRange"])?.0,
        );
        let service = follow(state, &follow(state, &rule["target"])["service"]);
        let backends = items(&service["backends"])
            .iter()
            .filter(|it| it["capacityScaler"].as_f64().is_none_or(|it| it > 0.0));
        let targets = backends.flat_map(|backend| targets(state, service, &backend["group"]));
        let targets = targets
            .filter_map(|it| Some((it.check?, it.address.map_or(Route::Lost, Route::To))))
            .collect();
        let check = follow(state, &service["healthChecks"][0]);
        let check_time = check_time(&check["checkIntervalSec"], &check["healthyThreshold"])
            .min(state.config.max_check_time);
        let policy = follow(state, &service["securityPolicy"]).clone();
        let reject =
            Box::new(move |client| (!armor::allows(&policy, client)).then_some(Route::Refused));
        // Defaults to 30 seconds (discovery document).
        let idle_timeout = Duration::from_secs(service["timeoutSec"].as_u64().unwrap_or(30));
        Some((
            address,
            Port {
                check_time,
                reject,
                targets,
                idle_timeout,
                startup_delay: state.config.balancer_delay,
            },
        ))
    };
    state.all("forwardingRules").filter_map(port).collect()
}

pub(super) fn health(state: &State, key: &str, body: &Json) -> Outcome {
    let service = state.get(key)?;
    let is_backend = items(&service["backends"])
        .iter()
        .any(|backend| key_of(&backend["group"]) == key_of(&body["group"]));
    require(is_backend, "The group is not a backend of this service.")?;
    let status = |Target {
                      instance,
                      port,
                      check,
                      ..
                  }: Target<'_>| {
        let is_healthy = check.is_some_and(|address| state.hidden.healthy.contains(&address));
        json!({
            "instance": instance["selfLink"], "ipAddress": instance["networkInterfaces"][0]["networkIP"], "port": port,
            "healthState": if is_healthy { "HEALTHY" } else { "UNHEALTHY" },
        })
    };
    Ok(
        json!({ "healthStatus": targets(state, service, &body["group"]).into_iter().map(status).collect::<Json>() }),
    )
}
