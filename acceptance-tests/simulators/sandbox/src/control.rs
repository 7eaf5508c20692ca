//! HTTP API to inspect and control a running sandbox.
//!
//! - `GET /ledger`, `GET /ledger?after=N`: all calls, or those after a number.
//! - `GET /inventory`: all cloud resources.
//! - `GET /created`: how many resources were created, by action.
//! - `GET /unreviewed`: called actions for which moto was never compared with AWS.
//! - `POST /faults` with
//!   `{"matcher": {"action": "RunInstances"}, "injection": {"fault": "throttle"}, "times": 2}`:
//!   injects a fault, and returns its ID.
//! - `DELETE /faults`: removes all faults.
//! - `POST /quota` with `{"instances": 3}` (or `null`): limits the running instances.

use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use http::{Method, Request, Response, StatusCode, header};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use sandbox_core::http_server;
use sandbox_core::ledger::{Injection, Matcher};
use serde::Deserialize;
use serde_json::{Value as Json, json};
use tokio_util::sync::DropGuard;

use crate::Sandbox;

/// A running server. Stops when dropped.
pub struct Control {
    address: SocketAddr,
    _stop: DropGuard,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct FaultRequest {
    matcher: Matcher,
    injection: Injection,
    times: Option<u32>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct QuotaRequest {
    instances: Option<usize>,
}

impl Control {
    /// Starts the server on a loopback port. 0 selects a free one.
    pub async fn start(sandbox: Arc<Sandbox>, port: u16) -> std::io::Result<Self> {
        let service = service_fn(move |request| {
            let sandbox = Arc::clone(&sandbox);
            async move { Ok::<_, std::convert::Infallible>(handle(&sandbox, request).await) }
        });
        let (address, stop) = http_server::start(port, service).await?;
        Ok(Self {
            address,
            _stop: stop,
        })
    }

    /// Returns the URL of the server.
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }
}

async fn handle(sandbox: &Sandbox, request: Request<Incoming>) -> Response<Full<Bytes>> {
    let (parts, body) = request.into_parts();
    // Websites can send requests to local ports.
    if parts.headers.contains_key(header::ORIGIN) {
        return respond(
            StatusCode::FORBIDDEN,
            &json!({"error": "requests from web pages are not answered"}),
        );
    }
    let body = match body.collect().await {
        Ok(body) => body.to_bytes(),
        Err(error) => {
            return respond(
                StatusCode::BAD_REQUEST,
                &json!({"error": error.to_string()}),
            );
        }
    };
    match execute(
        sandbox,
        &parts.method,
        parts.uri.path(),
        parts.uri.query().unwrap_or_default(),
        &body,
    )
    .await
    {
        Ok(json) => respond(StatusCode::OK, &json),
        Err((status, message)) => respond(status, &json!({"error": message})),
    }
}

fn respond(status: StatusCode, json: &Json) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(Bytes::from(format!("{json}\n"))));
    *response.status_mut() = status;
    response.headers_mut().insert(
        header::CONTENT_TYPE,
        header::HeaderValue::from_static("application/json"),
    );
    response
}

type Failure = (StatusCode, String);

fn bad_request(error: &serde_json::Error) -> Failure {
    (StatusCode::BAD_REQUEST, error.to_string())
}

fn internal_error(error: &dyn std::fmt::Display) -> Failure {
    (StatusCode::INTERNAL_SERVER_ERROR, error.to_string())
}

async fn execute(
    sandbox: &Sandbox,
    method: &Method,
    path: &str,
    query: &str,
    body: &[u8],
) -> Result<Json, Failure> {
    match (method.as_str(), path) {
        ("GET", "/ledger") => {
            let after = query
                .strip_prefix("after=")
                .and_then(|number| number.parse().ok())
                .unwrap_or(0);
            serde_json::to_value(sandbox.ledger().calls_after(after))
                .map_err(|error| internal_error(&error))
        }
        ("GET", "/inventory") => {
            let inventory = sandbox
                .inventory()
                .await
                .map_err(|error| internal_error(&error))?;
            serde_json::to_value(inventory).map_err(|error| internal_error(&error))
        }
        ("GET", "/created") => {
            serde_json::to_value(sandbox.created()).map_err(|error| internal_error(&error))
        }
        ("GET", "/unreviewed") => {
            serde_json::to_value(sandbox.aws().unreviewed()).map_err(|error| internal_error(&error))
        }
        ("POST", "/faults") => {
            let request: FaultRequest =
                serde_json::from_slice(body).map_err(|error| bad_request(&error))?;
            let id = sandbox
                .ledger()
                .inject(request.matcher, request.injection, request.times);
            // A person is experimenting.
            sandbox.ledger().make_optional(id);
            serde_json::to_value(id).map_err(|error| internal_error(&error))
        }
        ("DELETE", "/faults") => {
            sandbox.ledger().clear();
            Ok(Json::Null)
        }
        ("POST", "/quota") => {
            let request: QuotaRequest =
                serde_json::from_slice(body).map_err(|error| bad_request(&error))?;
            sandbox.set_instance_quota(request.instances);
            Ok(Json::Null)
        }
        _ => Err((
            StatusCode::NOT_FOUND,
            format!("there is no `{method} {path}`"),
        )),
    }
}
