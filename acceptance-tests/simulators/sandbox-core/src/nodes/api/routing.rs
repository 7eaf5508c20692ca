//! Finds the nodes that a call is for, from its metadata `node` and `nodes` (`apid/pkg/director` of
//! Talos).

use std::net::IpAddr;

use http::HeaderMap;
use tonic::Status;

use crate::nodes::state::{Node, State};
use crate::nodes::versions;

const UNKNOWN_AUTHORITY: &str = "connection error: desc = \"transport: authentication handshake \
                                 failed: tls: failed to verify certificate: x509: certificate \
                                 signed by unknown authority\"";

/// A node that a call is for.
pub(super) struct Target {
    /// Name or address in the metadata. Empty if the call is for the node that receives it.
    pub(super) name: String,
    /// Instance ID and boot, or why the node cannot be reached.
    pub(super) node: Result<(String, u64), Status>,
}

pub(super) enum Route {
    One(Target),
    /// The answers are merged into one message, or one stream.
    Many(Vec<Target>),
}

/// Returns the targets of a call to the node `endpoint`.
pub(super) fn route(
    state: &State,
    endpoint: &str,
    maintenance: bool,
    path: &str,
    headers: &HeaderMap,
) -> Result<Route, Status> {
    let Some(local) = state.nodes.get(endpoint) else {
        return Err(Status::unavailable("the instance is terminated"));
    };
    let to_local = || {
        Ok(Route::One(Target {
            name: String::new(),
            node: Ok((endpoint.to_owned(), local.boot)),
        }))
    };
    if maintenance || headers.contains_key("proxyfrom") {
        return to_local();
    }
    let values = |name: &str| -> Vec<String> {
        headers
            .get_all(name)
            .iter()
            .map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned())
            .collect()
    };
    let mut node = values("node");
    let mut nodes = values("nodes");
    if node.len() > 1 {
        return Err(Status::invalid_argument(
            "node metadata must be single-valued",
        ));
    }
    if !local.is_control_plane() {
        let is_local = |name: &String| {
            let at_address = |address| {
                state
                    .node_at(address)
                    .is_some_and(|node| node.instance.instance_id == endpoint)
            };
            name.parse::<IpAddr>().is_ok_and(at_address) || *name == local.hostname()
        };
        if node.first().is_some_and(is_local) {
            node.clear();
        }
        if nodes.len() == 1 && nodes.first().is_some_and(is_local) {
            nodes.clear();
        }
    }
    if node.is_empty() && nodes.is_empty() {
        return to_local();
    }
    if !nodes.is_empty() && path.starts_with("/cosi.") {
        let what = if versions::minor(&local.system.talos) < 13 {
            "COSI methods".to_owned()
        } else {
            format!("method {path}")
        };
        return Err(Status::invalid_argument(format!(
            "one-2-many proxying is not supported for {what}"
        )));
    }
    if !local.is_control_plane() {
        return Err(Status::permission_denied("no request forwarding"));
    }
    let target = |name: String| Target {
        node: resolve(state, local, &name),
        name,
    };
    if !nodes.is_empty() {
        return Ok(Route::Many(nodes.into_iter().map(target).collect()));
    }
    let name = node.swap_remove(0);
    if name.is_empty() {
        return Err(Status::internal("invalid target \"\""));
    }
    Ok(Route::One(target(name)))
}

/// Finds a node of the cluster by address or hostname, and checks that its API can be reached.
fn resolve(state: &State, local: &Node, name: &str) -> Result<(String, u64), Status> {
    let cluster_key = &local.cluster_key().unwrap_or_default();
    let trust_each_other = |node: &Node| {
        local
            .api
            .as_ref()
            .zip(node.api.as_ref())
            .is_some_and(|(one, other)| one.cas.trusts(&other.cas) && other.cas.trusts(&one.cas))
    };
    let dial_error = |cause: &str| {
        let message = format!(
            "connection error: desc = \"transport: Error while dialing: dial tcp {name}:50000: \
             {cause}\""
        );
        Err(Status::unavailable(message))
    };
    let node: Option<&Node> =
        if let Ok(address) = name.parse::<IpAddr>() {
            state.node_at(address)
        } else {
            let has_name =
                |node: &&Node| node.hostname() == name || node.instance.private_dns_name == name;
            let node = state.cluster_nodes(cluster_key).find(has_name);
            Some(node.ok_or_else(|| {
                Status::unavailable("name resolver error: produced zero addresses")
            })?)
        };
    match node {
        None => dial_error("connect: connection refused"),
        Some(node) if node.powered_off => dial_error("i/o timeout"),
        Some(node) if node.api.as_ref().is_none_or(|api| api.maintenance) => {
            dial_error("connect: connection refused")
        }
        Some(node) if !trust_each_other(node) => Err(Status::unavailable(UNKNOWN_AUTHORITY)),
        Some(node) => Ok((node.instance.instance_id.clone(), node.boot)),
    }
}
