//! HTTP requests with redirects, proxies and timeouts.

use std::error::Error as StdError;
use std::net::IpAddr;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::{self, BoxStream};
use http::{Method, Request, Response, StatusCode, Uri, header};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::client::proxy::matcher::Matcher;
use hyper_util::rt::TokioExecutor;
use tokio::time::{sleep, timeout};

use super::Error;

/// Timeout for a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Interval of TCP keepalives. The Image Factory is silent while it builds an image, and routers
/// forget silent connections.
const KEEPALIVE: Duration = Duration::from_secs(30);
/// Timeout for the next part of a download, and for the whole body of other responses.
const PART_TIMEOUT: Duration = Duration::from_mins(1);
/// Maximum size of responses other than downloads.
const MAX_SIZE: usize = 4 << 20;
/// Maximum number of characters of an error message.
const MAX_MESSAGE: usize = 1000;
/// The Image Factory redirects downloads to its object storage.
const MAX_REDIRECTS: usize = 5;
/// Maximum number of attempts after connection errors and the statuses 429 and 5xx. A timeout is
/// not repeated.
const ATTEMPTS: u32 = 3;

type Cause = Box<dyn StdError + Send + Sync>;

/// A redirect away from TLS, which is all that protects the images that nodes boot from. Has the
/// host, because the rest of a URL can be a credential.
#[derive(Debug, thiserror::Error)]
#[error(
    "it redirects to `{0}` without HTTPS, so others could change the response. Make it redirect \
     to an `https://` URL"
)]
struct InsecureRedirect(String);

/// Returns the body of a response.
pub(super) async fn get(host: &str, path: &str, limit: Duration) -> Result<Bytes, Error> {
    collect(
        host,
        send(host, Method::GET, path, String::new(), limit).await?,
    )
    .await
}

/// Sends JSON, and returns the body of the response.
pub(super) async fn post(
    host: &str,
    path: &str,
    json: String,
    limit: Duration,
) -> Result<Bytes, Error> {
    collect(host, send(host, Method::POST, path, json, limit).await?).await
}

/// Returns the body of a response in parts, which end after an error. `limit` is the timeout until
/// the first part.
pub(super) async fn download(
    host: &str,
    path: &str,
    limit: Duration,
) -> Result<BoxStream<'static, Result<Bytes, Error>>, Error> {
    let body = send(host, Method::GET, path, String::new(), limit)
        .await?
        .into_body();
    let host = host.to_owned();
    let parts = stream::unfold(Some(body), move |body| {
        let host = host.clone();
        async move {
            let mut body = body?;
            loop {
                let message = match timeout(PART_TIMEOUT, body.frame()).await {
                    Ok(None) => return None,
                    Ok(Some(Ok(frame))) => match frame.into_data() {
                        Ok(data) => return Some((Ok(data), Some(body))),
                        Err(_) => continue,
                    },
                    Ok(Some(Err(error))) => causes(&error),
                    Err(_) => format!(
                        "the download stopped for {} seconds",
                        PART_TIMEOUT.as_secs()
                    ),
                };
                return Some((Err(Error::Unreachable { host, message }), None));
            }
        }
    });
    Ok(parts.boxed())
}

async fn collect(host: &str, response: Response<Incoming>) -> Result<Bytes, Error> {
    let unreachable = |message: String| Error::Unreachable {
        host: host.to_owned(),
        message,
    };
    let body = timeout(
        PART_TIMEOUT,
        Limited::new(response.into_body(), MAX_SIZE).collect(),
    )
    .await;
    let body = body.map_err(|_| unreachable("the response is incomplete".to_owned()))?;
    body.map(http_body_util::Collected::to_bytes)
        .map_err(|error| unreachable(causes(&*error)))
}

/// Sends a request, and repeats it if the server is not available. All requests to the Image
/// Factory can be repeated.
async fn send(
    host: &str,
    method: Method,
    path: &str,
    body: String,
    limit: Duration,
) -> Result<Response<Incoming>, Error> {
    let mut attempt = 1;
    loop {
        let error = match timeout(limit, follow(host, &method, path, &body)).await {
            Ok(Ok(response)) if response.status().is_success() => return Ok(response),
            Ok(Ok(response)) => refusal(host, response).await,
            Ok(Err(error)) if error.is::<InsecureRedirect>() => Error::Malformed {
                host: host.to_owned(),
                message: error.to_string(),
            },
            Ok(Err(error)) => Error::Unreachable {
                host: host.to_owned(),
                message: causes(&*error),
            },
            Err(_) => {
                let message = format!("timeout after {} seconds", limit.as_secs());
                return Err(Error::Unreachable {
                    host: host.to_owned(),
                    message,
                });
            }
        };
        let is_temporary = match &error {
            Error::Unreachable { .. } => true,
            Error::Refused { status, .. } => *status == 429 || *status >= 500,
            Error::Malformed { .. } => false,
        };
        if !is_temporary || attempt == ATTEMPTS {
            return Err(error);
        }
        tracing::debug!(host, path, %error, "repeating a request to the Image Factory");
        sleep(Duration::from_millis(500) * attempt).await;
        attempt += 1;
    }
}

async fn refusal(host: &str, response: Response<Incoming>) -> Error {
    let status = response.status().as_u16();
    let body = collect(host, response).await.unwrap_or_default();
    let message: String = String::from_utf8_lossy(&body)
        .trim()
        .chars()
        .take(MAX_MESSAGE)
        .collect();
    Error::Refused {
        host: host.to_owned(),
        status,
        message,
    }
}

pub(super) fn url(host: &str, path: &str) -> String {
    let scheme = if is_loopback(host) { "http" } else { "https" };
    format!("{scheme}://{host}{path}")
}

/// Sends a request, and follows redirects.
async fn follow(
    host: &str,
    method: &Method,
    path: &str,
    body: &str,
) -> Result<Response<Incoming>, Cause> {
    let mut uri: Uri = url(host, path).parse()?;
    for _ in 0..=MAX_REDIRECTS {
        let request = Request::builder()
            .method(method)
            .uri(&uri)
            .header(header::USER_AGENT, "terraform-provider-inferadb")
            .header(header::CONTENT_TYPE, "application/json")
            .body(Full::new(Bytes::from(body.to_owned())))?;
        let response = request_once(request).await?;
        if !matches!(
            response.status(),
            StatusCode::MOVED_PERMANENTLY
                | StatusCode::FOUND
                | StatusCode::SEE_OTHER
                | StatusCode::TEMPORARY_REDIRECT
                | StatusCode::PERMANENT_REDIRECT
        ) {
            return Ok(response);
        }
        let location = response
            .headers()
            .get(header::LOCATION)
            .ok_or("the redirect has no location")?
            .to_str()?;
        uri = redirect_target(&uri, location)?;
    }
    Err("there are too many redirects".into())
}

/// Returns where a redirect leads. HTTP is allowed only from one host on this computer to another.
fn redirect_target(from: &Uri, location: &str) -> Result<Uri, Cause> {
    let host = |uri: &Uri| uri.host().unwrap_or_default().to_owned();
    let scheme = from.scheme_str().unwrap_or_default();
    let target: Uri = match from.authority() {
        _ if location.starts_with("//") => format!("{scheme}:{location}").parse()?,
        Some(authority) if location.starts_with('/') => {
            format!("{scheme}://{authority}{location}").parse()?
        }
        _ => location.parse()?,
    };
    match target.scheme_str() {
        Some("https") => Ok(target),
        Some("http") if scheme == "http" && is_loopback(&host(&target)) => Ok(target),
        _ => Err(InsecureRedirect(host(&target)).into()),
    }
}

/// Returns whether a host is on this computer, where registries use HTTP.
fn is_loopback(host: &str) -> bool {
    let name = host.rsplit_once(':').map_or(host, |(name, _)| name);
    name == "localhost"
        || name
            .parse::<IpAddr>()
            .is_ok_and(|address| address.is_loopback())
}

async fn request_once(request: Request<Full<Bytes>>) -> Result<Response<Incoming>, Cause> {
    let mut connector = HttpConnector::new();
    connector.enforce_http(false);
    connector.set_connect_timeout(Some(CONNECT_TIMEOUT));
    connector.set_keepalive(Some(KEEPALIVE));
    let client = Client::builder(TokioExecutor::new());
    if request.uri().scheme_str() == Some("http") {
        return Ok(client.build(connector).request(request).await?);
    }
    let response = match Matcher::from_env().intercept(request.uri()) {
        None => {
            client
                .build(with_tls(connector).await?)
                .request(request)
                .await?
        }
        Some(proxy) => {
            let mut tunnel = Tunnel::new(proxy.uri().clone(), connector);
            if let Some(credentials) = proxy.basic_auth() {
                tunnel = tunnel.with_auth(credentials.clone());
            }
            client
                .build(with_tls(tunnel).await?)
                .request(request)
                .await?
        }
    };
    Ok(response)
}

/// Trusts the certificates of the operating system, or those in `SSL_CERT_FILE`.
async fn with_tls<C>(connector: C) -> Result<HttpsConnector<C>, Cause> {
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    let builder = tokio::task::spawn_blocking(|| {
        HttpsConnectorBuilder::new().with_provider_and_native_roots(provider)
    })
    .await??;
    Ok(builder
        .https_only()
        .enable_http1()
        .wrap_connector(connector))
}

/// Joins the messages of an error and its causes.
fn causes(error: &(dyn StdError + 'static)) -> String {
    let mut messages = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        messages = format!("{messages}: {cause}");
        source = cause.source();
    }
    messages
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redirects_never_leave_tls() {
        let target = |from: &str, location| {
            redirect_target(&from.parse().unwrap(), location).map(|uri| uri.to_string())
        };
        for (from, location, expected) in [
            ("https://factory.test/a", "/b", "https://factory.test/b"),
            (
                "https://factory.test/a",
                "//storage.test/b",
                "https://storage.test/b",
            ),
            (
                "http://127.0.0.1:1/a",
                "http://localhost:2/b",
                "http://localhost:2/b",
            ),
            (
                "http://127.0.0.1:1/a",
                "https://storage.test/b",
                "https://storage.test/b",
            ),
        ] {
            assert_eq!(target(from, location).unwrap(), expected);
        }
        for (from, location) in [
            ("https://factory.test/a", "http://factory.test/a"),
            ("https://factory.test/a", "HTTP://storage.test/b"),
            ("https://factory.test/a", "http://127.0.0.1:1/b"),
            ("http://127.0.0.1:1/a", "http://storage.test/b"),
            ("http://127.0.0.1:1/a", "//storage.test/b"),
            ("http://127.0.0.1:1/a", "http://localhost:1@storage.test/b"),
        ] {
            assert!(
                target(from, location).unwrap_err().is::<InsecureRedirect>(),
                "{from} to {location}"
            );
        }
    }

    #[test]
    fn only_hosts_on_this_computer_use_http() {
        for host in ["127.0.0.1:5000", "localhost:5000", "127.0.0.1"] {
            assert!(is_loopback(host), "{host}");
        }
        for host in [
            "factory.talos.dev",
            "10.0.0.5:8443",
            "localhost.example.com",
        ] {
            assert!(!is_loopback(host), "{host}");
        }
    }
}
