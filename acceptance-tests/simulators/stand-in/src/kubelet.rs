//! The part of a kubelet from which a real API server gets the logs of containers.

use crate::http::Response;
use crate::server::Server;

/// A running kubelet. It stops when this is dropped.
pub struct Kubelet(Server);

impl Kubelet {
    /// Starts a kubelet on a free port. `log` gets `NAMESPACE/POD/CONTAINER?QUERY`, and returns
    /// `None` for a failure.
    pub fn start(log: impl Fn(&str) -> Option<String> + Send + Sync + 'static) -> Self {
        Self(Server::start("127.0.0.1", move |request| {
            match request.path.strip_prefix("/containerLogs/").and_then(&log) {
                Some(text) => Response::text(200, &text),
                None => Response::text(500, "unable to retrieve container logs"),
            }
        }))
    }

    /// Returns the port, for `status.daemonEndpoints` of a Node.
    pub fn port(&self) -> u16 {
        self.0.port
    }
}
