//! The HTTP server of the API and of Spaces.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use http::request::Parts;
use http::{Request, Response};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use sandbox_core::form_encoding::pairs;
use sandbox_core::http_server;
use sandbox_core::ledger::{Answer, Fault, Ledger, Plane, Ticket};
use serde_json::{Value as Json, json};
use tokio_util::sync::DropGuard;

use crate::state::{Refusal, Shared, State, id_text};
use crate::{api, spaces};

pub(crate) const TOKEN: &str = "sandbox-token";

type Query = BTreeMap<String, String>;
type Handled = (Ticket, http::Result<Response<Bytes>>);

struct Server {
    state: Shared,
    ledger: Ledger,
}

pub(crate) async fn start(state: Shared, ledger: Ledger) -> io::Result<(SocketAddr, DropGuard)> {
    let server = Arc::new(Server { state, ledger });
    http_server::start(
        0,
        service_fn(move |request| Arc::clone(&server).handle(request)),
    )
    .await
}

impl Server {
    async fn handle(
        self: Arc<Self>,
        request: Request<Incoming>,
    ) -> io::Result<Response<Full<Bytes>>> {
        let (parts, body) = request.into_parts();
        let body = body.collect().await.map_err(io::Error::other)?.to_bytes();
        let query = pairs(parts.uri.query().unwrap_or_default());
        let (ticket, response) = match spaces::Request::parse(&parts, &query, &body) {
            Some(request) => self.spaces(&request).await,
            None => self.api(&parts, &query, &body).await,
        };
        match ticket.answer().await {
            Answer::Send => Ok(response.map_err(io::Error::other)?.map(Full::new)),
            Answer::Lose => Err(io::Error::other("the response is lost")),
        }
    }

    async fn spaces(&self, request: &spaces::Request<'_>) -> Handled {
        let ticket = self.ledger.begin(
            Plane::Cloud,
            "spaces",
            request.action(),
            json!({ "Bucket": request.bucket, "Key": request.key }),
        );
        let result = match ticket.fault().await {
            Some(fault) => Err(refusal(fault, Refusal::new(503, "SlowDown", ""))),
            None => spaces::execute(&mut self.state.lock(), request),
        };
        let response = result.or_else(|refusal| {
            ticket.failed(&refusal.code);
            Response::builder()
                .status(refusal.status)
                .body(spaces::error(&refusal))
        });
        (ticket, response)
    }

    async fn api(&self, parts: &Parts, query: &Query, body: &[u8]) -> Handled {
        let method = parts.method.as_str();
        let body = &serde_json::from_slice::<Json>(body).unwrap_or_default();
        let route = api::route(method, parts.uri.path());
        let path = route
            .as_ref()
            .map_or(parts.uri.path(), |(route, _)| route.path);
        let id = route.as_ref().and_then(|(_, ids)| ids.last());
        let detail =
            json!({ "Name": body["name"], "ResourceId": id, "NameFilter": query.get("name") });
        let ticket = self.ledger.begin(
            Plane::Cloud,
            "digitalocean",
            format!("{method} {path}"),
            detail,
        );
        let fault = ticket.fault().await;

        let mut state = self.state.lock();
        let result = fault
            .map_or_else(
                || admit(&mut state, parts),
                |fault| Err(refusal(fault, throttled())),
            )
            .and_then(|()| {
                let (route, ids) = route.ok_or_else(|| {
                    Refusal::new(
                        400,
                        "not_in_sandbox",
                        "The sandbox does not have this call.",
                    )
                })?;
                let response = route.execute(&mut state, &api::Request { ids, query, body })?;
                if let Some(id) = response[route.kind].get("id") {
                    ticket.note("ResourceId", id_text(id));
                }
                Ok((route.status, response))
            });
        let (status, json) = result.unwrap_or_else(
            |Refusal {
                 status,
                 code,
                 message,
             }| {
                ticket.failed(&code);
                let id = sandbox_core::random::uuid();
                (
                    status,
                    json!({ "id": code, "message": message, "request_id": id }),
                )
            },
        );
        if let Some(contract) = &state.contract {
            contract.check_call(method, path, query, body, status, &json);
        }
        let mut response = Response::builder()
            .status(status)
            .header("content-type", "application/json");
        if status == 429 {
            response = response.header("retry-after", state.config.rate_limit.1.as_secs());
        }
        (
            ticket,
            response.body(if json.is_null() {
                Bytes::new()
            } else {
                json.to_string().into()
            }),
        )
    }
}

/// Checks the token and its rate limit.
fn admit(state: &mut State, parts: &Parts) -> Result<(), Refusal> {
    if parts
        .headers
        .get("authorization")
        .is_none_or(|value| *value != format!("Bearer {TOKEN}"))
    {
        return Err(Refusal::new(
            401,
            "unauthorized",
            "Unable to authenticate you.",
        ));
    }
    let (limit, window) = state.config.rate_limit;
    state.recent_calls.retain(|call| call.elapsed() < window);
    if state.recent_calls.len() >= limit {
        return Err(throttled());
    }
    state.recent_calls.push_back(Instant::now());
    Ok(())
}

fn throttled() -> Refusal {
    Refusal::new(429, "too_many_requests", "API rate limit exceeded.")
}

fn refusal(fault: Fault, throttled: Refusal) -> Refusal {
    match fault {
        Fault::Throttle => throttled,
        Fault::ServerError => Refusal::new(500, "server_error", "Unexpected server-side error"),
        Fault::Refuse { code, message } => Refusal {
            status: 403,
            code,
            message,
        },
    }
}
