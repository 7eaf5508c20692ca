//! Connections through running load balancers: opens listeners and selects targets.

use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

use sandbox_core::load_balancer::{Listener, Route, Routes};

use crate::cloud::Cloud;
use crate::state::target_groups::TargetState;

/// Selects the target for each connection of a listener.
struct ListenerRoutes {
    cloud: Weak<Cloud>,
    load_balancer: String,
    listener: String,
    next_target: AtomicUsize,
    first_healthy: OnceLock<Instant>,
}

impl Routes for ListenerRoutes {
    fn choose(&self, client: SocketAddr, port: u16) -> Route {
        let Some(cloud) = self.cloud.upgrade() else {
            return Route::Refused;
        };
        let state = cloud.state();
        let next_target = self.next_target.fetch_add(1, Ordering::Relaxed);
        let Some(load_balancer) = state.load_balancers.get(&self.load_balancer) else {
            return Route::Refused;
        };
        let listener = load_balancer.listeners.get(&self.listener);
        let Some(group) =
            listener.and_then(|listener| state.target_groups.get(&listener.target_group))
        else {
            return Route::Refused;
        };
        let IpAddr::V4(client) = client.ip() else {
            return Route::Lost;
        };
        if !state.firewall.allows_client(load_balancer, client, port) {
            return Route::Lost;
        }
        let serving: Vec<_> = group
            .targets
            .iter()
            .filter(|(_, target)| !target.is_draining())
            .collect();
        let healthy: Vec<_> = serving
            .iter()
            .filter(|(_, target)| target.state == TargetState::Healthy)
            .collect();
        if !healthy.is_empty() {
            self.first_healthy.get_or_init(Instant::now);
        }
        let age = self
            .first_healthy
            .get()
            .map_or(Duration::ZERO, Instant::elapsed);
        if age < cloud.config.timing.balancer_delay {
            return Route::Refused;
        }
        // Like AWS, uses all targets if none is healthy.
        let chosen = if healthy.is_empty() {
            serving.get(next_target % serving.len().max(1)).copied()
        } else {
            healthy
                .get(next_target % healthy.len())
                .map(|target| **target)
        };
        let Some(((instance, _), target)) = chosen else {
            return Route::Refused;
        };
        let address = *target.address.ip();
        if group.preserves_client_address && client == address {
            return Route::Lost;
        }
        let sender = group.preserves_client_address.then_some(client);
        let groups = state
            .instances
            .get(instance)
            .map_or_default(|instance| instance.groups.as_slice());
        if !state.firewall.allows_load_balancer(
            load_balancer,
            address,
            groups,
            target.address.port(),
            sender,
        ) {
            return Route::Lost;
        }
        Route::To(target.address)
    }
}

/// Opens the port of a listener if its load balancer is active.
pub(crate) async fn open(cloud: &Arc<Cloud>, balancer_arn: &str, listener_arn: &str) {
    let closed_port = {
        let state = cloud.state();
        state
            .load_balancers
            .get(balancer_arn)
            .filter(|load_balancer| load_balancer.is_active())
            .and_then(|load_balancer| {
                let listener = load_balancer.listeners.get(listener_arn)?;
                listener
                    .open
                    .is_none()
                    .then_some((load_balancer.address, listener.port))
            })
    };
    let Some((address, port)) = closed_port else {
        return;
    };
    let routes = Arc::new(ListenerRoutes {
        cloud: Arc::downgrade(cloud),
        load_balancer: balancer_arn.to_owned(),
        listener: listener_arn.to_owned(),
        next_target: AtomicUsize::new(0),
        first_healthy: OnceLock::new(),
    });
    let opened = Listener::open(address, port, routes).await;
    let mut state = cloud.state();
    // If the listener was deleted in the meantime, dropping `opened` closes the port.
    if let Some(listener) = state
        .load_balancers
        .get_mut(balancer_arn)
        .and_then(|load_balancer| load_balancer.listeners.get_mut(listener_arn))
    {
        listener.open = Some(opened);
    }
}
