//! The HTTP server of all services.

use std::io;
use std::net::SocketAddr;
use std::time::Instant;

use bytes::Bytes;
use http::Response;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use sandbox_core::http_server;
use sandbox_core::json::text;
use sandbox_core::ledger::{Answer, Fault, Ledger, Plane};
use serde_json::{Value as Json, json};
use tokio_util::sync::DropGuard;

use crate::contract::Contract;
use crate::routes::{Route, XML_DOWNLOAD};
use crate::state::{Shared, State};
use crate::wire::{Outcome, Refusal, Reply, Request, last_part, prune};
use crate::{compute, tokens};

pub(crate) async fn start(state: Shared, ledger: Ledger) -> io::Result<(SocketAddr, DropGuard)> {
    http_server::start(
        0,
        service_fn(move |request| handle(state.clone(), ledger.clone(), request)),
    )
    .await
}

pub(crate) fn execute(state: &mut State, request: &Request) -> Outcome<Reply> {
    let mut reply = match compute::Call::parse(request) {
        _ if request.query.contains_key("fields") => {
            return Err(Refusal::unsupported("partial responses"));
        }
        Some(call) => Reply::Json(call.execute(state)?),
        None => Route::find(request)
            .ok_or_else(|| Refusal::unsupported(&request.path))?
            .execute(state, request)?,
    };
    if let Reply::Json(json) = &mut reply {
        prune(json);
    }
    Ok(reply)
}

/// Returns the service, the method and the name of the object.
fn identify(request: &Request) -> (&'static str, String, String) {
    if let Some(call) = compute::Call::parse(request) {
        return ("compute", call.action(), call.name.to_owned());
    }
    let Some(route) = Route::find(request) else {
        return ("google", request.method.clone(), request.path.clone());
    };
    let new = ["secretId", "workloadIdentityPoolId", "name"].map(|name| request.parameter(name));
    let mut new = new
        .into_iter()
        .chain(["accountId", "name"].map(|name| text(&request.body[name])));
    let name = new
        .find(|name| !name.is_empty() && request.method == "POST")
        .unwrap_or(last_part(&route.key));
    (route.service, route.action.to_owned(), name.to_owned())
}

async fn handle(
    state: Shared,
    ledger: Ledger,
    request: http::Request<Incoming>,
) -> io::Result<Response<Full<Bytes>>> {
    let (parts, body) = request.into_parts();
    let body = body.collect().await.map_err(io::Error::other)?.to_bytes();
    let request = Request::new(
        parts.method.as_str(),
        &parts.uri.to_string(),
        parts.headers,
        body,
    );
    let (service, action, name) = identify(&request);
    let ticket = ledger.begin(
        Plane::Cloud,
        service,
        &action,
        json!({ "Name": name, "Path": request.path }),
    );
    if action.ends_with("Operations.wait") {
        // It "might return before the operation is DONE" (discovery document).
        let time = state.lock().config.change_time;
        tokio::time::sleep(time / 2).await;
    }
    let result = match ticket.fault().await {
        None => {
            let mut state = state.lock();
            admit(&mut state, service, &request).and_then(|()| execute(&mut state, &request))
        }
        Some(Fault::Throttle) => Err(throttled(service)),
        Some(Fault::ServerError) => Err(Refusal::new(
            503,
            "backendError",
            "The service is currently unavailable.",
        )),
        Some(Fault::Refuse { code, message }) => Err(Refusal::new(403, &code, message)),
    };
    let json = if let Ok(Reply::Json(json)) = &result {
        Some(json)
    } else {
        None
    };
    // No document describes the token endpoint, the XML API or the parts of an upload.
    if service != "oauth2"
        && action != XML_DOWNLOAD
        && !request.query.contains_key("upload_id")
        && let Err(error) =
            Contract::of(service).and_then(|it| it.check_call(&action, &request, json))
    {
        state
            .lock()
            .violations
            .push(format!("{service} `{action}` of `{name}`: {error}"));
    }
    let with_json = |status: u16, json: &Json| {
        Response::builder()
            .status(status)
            .header("content-type", "application/json")
            .body(json.to_string().into())
    };
    let response = match result {
        Ok(Reply::Json(Json::Null)) => Response::builder().status(204).body(Bytes::new()),
        Ok(Reply::Json(json)) => with_json(200, &json),
        Ok(Reply::Content(content)) => Ok(Response::new(content)),
        Ok(Reply::Empty(status, header)) => header
            .into_iter()
            .fold(Response::builder().status(status), |it, (name, value)| {
                it.header(name, value)
            })
            .body(Bytes::new()),
        Err(refusal) => {
            ticket.failed(&refusal.reason);
            with_json(refusal.status, &refusal.body(service))
        }
    };
    match ticket.answer().await {
        Answer::Send => Ok(response.map_err(io::Error::other)?.map(Full::new)),
        Answer::Lose => Err(io::Error::other("the response is lost")),
    }
}

/// Checks the credentials and the rate limit. The ID of an upload is a credential (docs, "Resumable
/// uploads").
fn admit(state: &mut State, service: &'static str, request: &Request) -> Outcome<()> {
    let is_upload = request.path.starts_with("/upload/") && request.query.contains_key("upload_id");
    if !["oauth2", "sts"].contains(&service) && !is_upload {
        tokens::check(request)?;
    }
    // Google's front end refuses a request without a length before any API sees it.
    let has_length = ["content-length", "transfer-encoding"]
        .iter()
        .any(|name| request.headers.contains_key(*name));
    if ["POST", "PUT"].contains(&request.method.as_str()) && !has_length {
        return Err(Refusal::new(
            411,
            "lengthRequired",
            "POST and PUT requests require a Content-length header.",
        ));
    }
    let (limit, window) = state.config.rate_limit;
    let calls = state.hidden.recent_calls.entry(service).or_default();
    calls.retain(|call| call.elapsed() < window);
    if calls.len() >= limit {
        return Err(throttled(service));
    }
    calls.push_back(Instant::now());
    Ok(())
}

/// Compute Engine answers 403 (Terraform provider, `error_retry_predicates.go`).
fn throttled(service: &str) -> Refusal {
    let message =
        "Quota exceeded for quota metric 'Queries' and limit 'Queries per minute' of service";
    Refusal::new(
        if service == "compute" { 403 } else { 429 },
        "rateLimitExceeded",
        format!("{message} '{service}.googleapis.com'."),
    )
}
