//! A stand-in for InferaDB behind its gateway, on 127.0.0.1. It is not part of the product.
//! [`pod`] runs the same services in a cluster, behind a real gateway.
//!
//! It answers as engine a31e3c3 and control 1f3c7a2 did when they ran with this repository's
//! settings, oddities included: IDs are JSON numbers above 2^53, a denial is a 500, and a wrong
//! audience gives 503 while `/healthz` passes. The rules for deleting are from control's source.

#![allow(
    clippy::missing_panics_doc,
    clippy::unwrap_used,
    reason = "only for tests"
)]

mod control;
mod engine;
mod fault;
mod grpc;
mod kubelet;
pub mod pod;

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde_json::json;
use test_server::{Request, Response, TlsServer};

use control::Control;
use engine::Engine;
pub use fault::Fault;
pub use kubelet::Kubelet;

/// The running services. They stop when this is dropped.
pub struct Services {
    server: TlsServer,
    state: Arc<Mutex<State>>,
}

struct State {
    name: String,
    region: String,
    fault: Option<Fault>,
    epochs: Option<SocketAddr>,
    control: Control,
    engine: Engine,
}

impl Services {
    /// Starts the services of a region on a free port, with a certificate for the public name
    /// `name` from a new CA.
    pub fn start(name: &str, region: &str) -> Self {
        let (control, engine) = Default::default();
        let state = State {
            name: name.to_owned(),
            region: region.to_owned(),
            fault: None,
            epochs: None,
            control,
            engine,
        };
        let state = Arc::new(Mutex::new(state));
        let shared = Arc::clone(&state);
        Self {
            server: TlsServer::start(name, move |request| shared.lock().unwrap().route(request)),
            state,
        }
    }

    /// Returns the port of the gateway.
    pub fn port(&self) -> u16 {
        self.server.address.port()
    }

    /// Returns the CA of the gateway's certificate, as PEM.
    pub fn ca_certificate(&self) -> &str {
        &self.server.ca_certificate
    }

    /// Breaks the services, or repairs them with `None`.
    pub fn inject(&self, fault: impl Into<Option<Fault>>) {
        self.state.lock().unwrap().fault = fault.into();
    }

    /// Lets another region answer, with the same data.
    pub fn answer_as(&self, region: &str) {
        region.clone_into(&mut self.state.lock().unwrap().region);
    }

    /// Sets the pod that answers `/epoch`.
    pub fn forward_epochs(&self, pod: Option<SocketAddr>) {
        self.state.lock().unwrap().epochs = pod;
    }

    /// Ends all sessions, as a day does.
    pub fn expire_sessions(&self) {
        self.state.lock().unwrap().control.sessions.clear();
    }

    /// Forgets all users and relationships, as the restore of an older backup does.
    pub fn lose_data(&self) {
        let mut state = self.state.lock().unwrap();
        state.control = Control::default();
        state.engine = Engine::default();
    }

    /// Returns how many users, organizations and vaults exist.
    pub fn records(&self) -> usize {
        self.state.lock().unwrap().control.records()
    }

    /// Returns all passwords, sessions, keys and tokens that the services have seen.
    pub fn secrets(&self) -> Vec<String> {
        self.state.lock().unwrap().control.secrets.clone()
    }

    /// Returns how many checks the engine has allowed.
    pub fn allowed_checks(&self) -> usize {
        self.state.lock().unwrap().engine.allowed
    }
}

impl State {
    /// Does what the gateway's routes do.
    fn route(&mut self, request: &Request) -> Response {
        let no_pod = || Response::new(503, "no healthy upstream");
        if request.path == "/epoch" {
            return self
                .epochs
                .and_then(|pod| forward_epoch(pod, request))
                .unwrap_or_else(no_pod);
        }
        if request.path == "/healthz" || request.path.starts_with("/healthz/") {
            let response = if self.fault == Some(Fault::EngineDown) {
                no_pod()
            } else {
                Response::json(200, &json!({}))
            };
            return response.with_header("inferadb-region", &self.region);
        }
        if request
            .header("host")
            .and_then(|host| host.split(':').next())
            != Some(&self.name)
        {
            return Response::empty(404);
        }
        match (
            self.fault,
            request.path.strip_prefix("/control/v1/"),
            request.path.strip_prefix("/access/v1/"),
        ) {
            (Some(Fault::ForbiddenAddress), ..) => Response::new(403, "RBAC: access denied"),
            (Some(Fault::GatewayAnswers(status, body)), ..) => Response::new(status, body),
            (Some(Fault::ControlDown), Some(_), _) | (Some(Fault::EngineDown), _, Some(_)) => {
                no_pod()
            }
            _ if request.method == "POST"
                && request.header("content-type") != Some("application/json") =>
            {
                Response::new(
                    415,
                    "Expected request with `Content-Type: application/json`",
                )
            }
            (_, Some(path), _) => self.control.answer(path, request),
            (_, _, Some(path)) => self.engine.answer(path, request, &self.control, self.fault),
            _ => Response::empty(404),
        }
    }
}

/// Returns an error in the format of engine and control.
fn error(status: u16, message: &str) -> Response {
    Response::json(status, &json!({ "error": message }))
}

fn forward_epoch(pod: SocketAddr, request: &Request) -> Option<Response> {
    let timeout = Duration::from_secs(3);
    let mut stream = TcpStream::connect_timeout(&pod, timeout).ok()?;
    stream.set_read_timeout(Some(timeout)).ok()?;
    let claim = request.header("inferadb-epoch")?;
    write!(
        stream,
        "GET /epoch HTTP/1.1\r\ninferadb-epoch: {claim}\r\n\r\n"
    )
    .ok()?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).ok()?;
    let (head, body) = answer.split_once("\r\n\r\n")?;
    Some(Response::new(head.split(' ').nth(1)?.parse().ok()?, body))
}
