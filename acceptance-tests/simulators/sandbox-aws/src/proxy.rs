//! HTTP server of the API: records each request in the ledger and executes it.

use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use http::{StatusCode, header};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use sandbox_core::http_server;
use sandbox_core::ledger::{self, Plane};
use tokio_util::sync::DropGuard;

use crate::cloud::Cloud;
use crate::router;
use crate::wire::request::{InvalidRequest, Request, Service};
use crate::wire::response::{AwsError, Response};

type HttpResponse = http::Response<Full<Bytes>>;

/// Closes the connection without a response.
#[derive(Debug, thiserror::Error)]
#[error("the response is lost")]
struct Lost;

/// Starts the server. Returns its address, and a guard that stops it when dropped.
pub(crate) async fn start(cloud: Arc<Cloud>) -> std::io::Result<(SocketAddr, DropGuard)> {
    let port = cloud.config.port;
    http_server::start(
        port,
        service_fn(move |request| handle(Arc::clone(&cloud), request)),
    )
    .await
}

async fn handle(cloud: Arc<Cloud>, request: http::Request<Incoming>) -> Result<HttpResponse, Lost> {
    let (parts, body) = request.into_parts();
    let body = body.collect().await.map_err(|_| Lost)?.to_bytes();
    let target = parts
        .uri
        .path_and_query()
        .map_or("/", http::uri::PathAndQuery::as_str);
    let request = match Request::read(parts.method, target, parts.headers, body) {
        Ok(request) => request,
        Err(invalid) => return Ok(invalid.response().into_http()),
    };
    // A separate task, so that the request completes even if the client disconnects.
    let work = tokio::spawn(async move {
        let service = request.service;
        // Requests to S3 Control are signed for S3, but its errors have the form of other services
        // (getmoto/moto#9716 has a real answer).
        let is_s3_control = request.target.starts_with("/v20180820/");
        let is_json = request.headers.contains_key("x-amz-target");
        let ticket = cloud.ledger.begin(
            Plane::Cloud,
            &request.service_name,
            &request.action,
            request.detail(),
        );
        tokio::time::sleep(cloud.config.timing.latency).await;
        let result = match ticket.fault().await {
            Some(fault) => Err(AwsError::from_fault(&fault, service)),
            None => router::execute(&cloud, request, &ticket).await,
        };
        let response = result.unwrap_or_else(|error| {
            if is_json {
                error.json()
            } else if is_s3_control {
                error.response(Service::Other)
            } else {
                error.response(service)
            }
        });
        if response.is_ok() {
            ticket.ok();
        } else {
            ticket.failed(response.code());
        }
        match ticket.answer().await {
            ledger::Answer::Send => Ok(response),
            ledger::Answer::Lose => Err(Lost),
        }
    });
    match work.await {
        Ok(Ok(response)) => Ok(response.into_http()),
        Ok(Err(lost)) => Err(lost),
        Err(error) => {
            tracing::error!("a request failed because of a bug in the sandbox: {error}");
            Err(Lost)
        }
    }
}

impl InvalidRequest {
    fn response(self) -> Response {
        let error = match self {
            Self::Unsigned => {
                AwsError::new("MissingAuthenticationToken", "Missing Authentication Token")
                    .with_status(StatusCode::FORBIDDEN)
            }
            Self::NoAction => AwsError::new("MissingAction", "The request is missing an action."),
        };
        error.response(Service::Other)
    }
}

impl Response {
    fn into_http(self) -> HttpResponse {
        let mut response = HttpResponse::new(Full::new(self.body));
        *response.status_mut() = self.status;
        *response.headers_mut() = self.headers;
        response.headers_mut().remove(header::CONNECTION);
        response
    }
}
