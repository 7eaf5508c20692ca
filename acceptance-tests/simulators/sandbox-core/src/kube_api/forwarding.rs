//! Hands the connections of `inferadb_flux` to a real API server, because Flux cannot run here.
//!
//! The simulated server still checks the client's certificate, and still has the nodes.

use std::net::{IpAddr, SocketAddr};
use std::sync::{Mutex, PoisonError};

use ipnet::Ipv4Net;

/// The user in the certificate of that resource.
const USER: &str = "inferadb-flux";

/// By network, because a test sets this before the cluster exists.
static UPSTREAMS: Mutex<Vec<(Ipv4Net, SocketAddr)>> = Mutex::new(Vec::new());

/// Forwards the requests of `inferadb_flux` for all clusters in a network. `upstream` speaks HTTP
/// without TLS and needs no credentials, as `kubectl proxy` does.
pub fn forward_flux(network: Ipv4Net, upstream: SocketAddr) {
    let mut upstreams = UPSTREAMS.lock().unwrap_or_else(PoisonError::into_inner);
    upstreams.insert(0, (network, upstream));
}

/// Returns where the connection of a user to the API server at an address goes.
pub(super) fn upstream(user: &str, server: IpAddr) -> Option<SocketAddr> {
    let (USER, IpAddr::V4(server)) = (user, server) else {
        return None;
    };
    let upstreams = UPSTREAMS.lock().unwrap_or_else(PoisonError::into_inner);
    let mut matching = upstreams
        .iter()
        .filter(|(network, _)| network.contains(&server));
    matching.next().map(|(_, upstream)| *upstream)
}
