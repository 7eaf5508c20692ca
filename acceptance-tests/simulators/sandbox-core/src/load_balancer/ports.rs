//! Keeps the ports of a cloud's load balancers open, and checks their targets.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr, SocketAddrV4};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tokio_util::sync::{CancellationToken, DropGuard};

use super::health::Health;
use super::{Listener, Route, Routes, accepts_connections};

const INTERVAL: Duration = Duration::from_millis(200);

/// A port of a load balancer.
pub struct Port {
    /// How long its health checks take to notice a change.
    pub check_time: Duration,
    /// Returns what happens to a client that is not allowed.
    pub reject: Box<dyn Fn(IpAddr) -> Option<Route> + Send>,
    /// Where each target is checked, and where it gets connections.
    pub targets: Vec<(SocketAddrV4, Route)>,
    /// How long a connection stays open without data.
    pub idle_timeout: Duration,
    /// How long it refuses connections after its first target has become healthy.
    pub startup_delay: Duration,
}

impl Routes for Mutex<Port> {
    fn idle_timeout(&self) -> Duration {
        self.lock()
            .unwrap_or_else(PoisonError::into_inner)
            .idle_timeout
    }

    fn choose(&self, client: SocketAddr, _: u16) -> Route {
        let port = self.lock().unwrap_or_else(PoisonError::into_inner);
        let target = port
            .targets
            .get(rand::random_range(0..port.targets.len().max(1)));
        (port.reject)(client.ip()).unwrap_or(target.map_or(Route::Refused, |(_, route)| *route))
    }
}

/// Serves ports until the guard is dropped. Before each round of checks, `ports` gets the addresses
/// that passed the last one.
pub fn serve(
    ports: impl Fn(BTreeSet<SocketAddrV4>) -> BTreeMap<SocketAddrV4, Port> + Send + 'static,
) -> DropGuard {
    let stop = CancellationToken::new();
    let mut health = Health::default();
    tokio::spawn(stop.clone().run_until_cancelled_owned(async move {
        let mut open: BTreeMap<SocketAddrV4, (Arc<Mutex<Port>>, Listener)> = BTreeMap::new();
        let mut healthy = BTreeSet::new();
        let mut first_healthy = BTreeMap::new();
        loop {
            let ports = ports(std::mem::take(&mut healthy));
            health.begin_round();
            open.retain(|address, _| ports.contains_key(address));
            for (address, mut port) in ports {
                for (check, route) in std::mem::take(&mut port.targets) {
                    if healthy.contains(&check)
                        || health.record(
                            check,
                            accepts_connections(*address.ip(), check, Duration::from_secs(1)).await,
                            port.check_time,
                        )
                    {
                        healthy.insert(check);
                        port.targets.push((check, route));
                    }
                }
                if !port.targets.is_empty()
                    && first_healthy
                        .entry(address)
                        .or_insert_with(Instant::now)
                        .elapsed()
                        < port.startup_delay
                {
                    port.targets.clear();
                }
                if let Some((current, _)) = open.get(&address) {
                    *current.lock().unwrap_or_else(PoisonError::into_inner) = port;
                } else {
                    let port = Arc::new(Mutex::new(port));
                    open.insert(
                        address,
                        (
                            Arc::clone(&port),
                            Listener::open(*address.ip(), address.port(), port).await,
                        ),
                    );
                }
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }));
    stop.drop_guard()
}
