//! Health checks of targets: real TCP connections from the address of the load balancer.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::time::{Duration, Instant};

use sandbox_core::load_balancer::accepts_connections;

use super::connections;
use crate::cloud::Cloud;
use crate::state::target_groups::TargetState;

/// How long a target can take to accept a connection.
const LIMIT: Duration = Duration::from_secs(1);

/// A health check to run.
struct Check {
    group: String,
    target: (String, u16),
    from: Ipv4Addr,
    to: SocketAddrV4,
    /// Whether security groups allow the connection.
    allowed: bool,
}

/// Runs health checks, opens the listeners of active load balancers and removes drained targets
/// until the cloud stops.
pub(crate) async fn run(cloud: Arc<Cloud>) {
    loop {
        tokio::select! {
            () = cloud.stop.cancelled() => return,
            () = tokio::time::sleep(cloud.config.timing.health_check_interval) => {}
        }
        open_listeners(&cloud).await;
        remove_drained_targets(&cloud);
        let checks = due_checks(&cloud);
        let created = checks.into_iter().map(|check| async move {
            let passed = check.allowed && accepts_connections(check.from, check.to, LIMIT).await;
            (check, passed)
        });
        let results = futures_util::future::join_all(created).await;
        let mut state = cloud.state();
        for (check, passed) in results {
            let Some(group) = state.target_groups.get_mut(&check.group) else {
                continue;
            };
            let healthy = group.healthy_threshold;
            let unhealthy = group.unhealthy_threshold;
            if let Some(target) = group.targets.get_mut(&check.target) {
                target.record_check(passed, healthy, unhealthy);
            }
        }
    }
}

async fn open_listeners(cloud: &Arc<Cloud>) {
    let closed: Vec<(String, String)> = {
        let state = cloud.state();
        let active = state
            .load_balancers
            .iter()
            .filter(|(_, load_balancer)| load_balancer.is_active());
        active
            .flat_map(|(arn, load_balancer)| {
                let waiting = load_balancer
                    .listeners
                    .iter()
                    .filter(|(_, listener)| listener.open.is_none());
                waiting
                    .map(|(listener, _)| (arn.clone(), listener.clone()))
                    .collect::<Vec<_>>()
            })
            .collect()
    };
    for (load_balancer, listener) in closed {
        connections::open(cloud, &load_balancer, &listener).await;
    }
}

fn remove_drained_targets(cloud: &Cloud) {
    let now = Instant::now();
    let mut state = cloud.state();
    for group in state.target_groups.values_mut() {
        group
            .targets
            .retain(|_, target| target.drained_at.is_none_or(|at| at > now));
    }
    state
        .remaining_interfaces
        .retain(|remaining| remaining.until > now);
}

/// Returns the health checks for all targets of active load balancers.
fn due_checks(cloud: &Cloud) -> Vec<Check> {
    let state = cloud.state();
    let mut checks = Vec::new();
    for load_balancer in state
        .load_balancers
        .values()
        .filter(|load_balancer| load_balancer.is_active())
    {
        for listener in load_balancer.listeners.values() {
            let Some(group) = state.target_groups.get(&listener.target_group) else {
                continue;
            };
            for (key, target) in group
                .targets
                .iter()
                .filter(|(_, target)| !target.is_draining())
            {
                if state.holds_new_targets && target.state == TargetState::Initial {
                    continue;
                }
                let port = group.health_port.unwrap_or(target.address.port());
                let groups = state
                    .instances
                    .get(&key.0)
                    .map_or_default(|instance| instance.groups.as_slice());
                let allowed = state.firewall.allows_load_balancer(
                    load_balancer,
                    *target.address.ip(),
                    groups,
                    port,
                    None,
                );
                checks.push(Check {
                    group: listener.target_group.clone(),
                    target: key.clone(),
                    from: load_balancer.address,
                    to: SocketAddrV4::new(*target.address.ip(), port),
                    allowed,
                });
            }
        }
    }
    checks
}
