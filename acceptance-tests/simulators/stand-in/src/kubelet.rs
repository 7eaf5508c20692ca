//! The part of a kubelet from which a real API server gets the logs of containers.

use test_server::{Response, TlsServer};

/// A running kubelet. It stops when this is dropped.
pub struct Kubelet(TlsServer);

impl Kubelet {
    /// Starts a kubelet on a free port. `log` gets `NAMESPACE/POD/CONTAINER?QUERY`, and returns
    /// `None` for a failure.
    pub fn start(log: impl Fn(&str) -> Option<String> + Send + Sync + 'static) -> Self {
        Self(TlsServer::start("127.0.0.1", move |request| match request
            .path
            .strip_prefix("/containerLogs/")
            .and_then(&log)
        {
            Some(text) => Response::new(200, text),
            None => Response::new(500, "unable to retrieve container logs"),
        }))
    }

    /// Returns the port, for `status.daemonEndpoints` of a Node.
    pub fn port(&self) -> u16 {
        self.0.address.port()
    }
}
