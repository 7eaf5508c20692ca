//! HTTP requests with redirects, proxies and timeouts.

use std::error::Error as StdError;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use backon::{ExponentialBuilder, Retryable};
use bytes::Bytes;
use error_causes::with_causes;
use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt, TryStreamExt};
use http_body_util::{BodyExt, Limited};
use reqwest::{Body, Client, Method, Response, Url, header, redirect};
use rustls::{ClientConfig, RootCertStore};
use tokio::time::timeout;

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
/// Pauses between the three attempts after connection errors and the statuses 429 and 5xx.
const PAUSES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(500))
    .with_max_times(2);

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
pub(crate) async fn get(host: &str, path: &str, limit: Duration) -> Result<Bytes, Error> {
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
    let response = send(host, Method::GET, path, String::new(), limit).await?;
    let parts = stream::try_unfold(response, |mut response| async {
        match timeout(PART_TIMEOUT, response.chunk()).await {
            Ok(Ok(part)) => Ok(part.map(|part| (part, response))),
            Ok(Err(error)) => Err(with_causes(&error.without_url())),
            Err(_) => Err(format!(
                "the download stopped for {} seconds",
                PART_TIMEOUT.as_secs()
            )),
        }
    });
    let host = host.to_owned();
    Ok(parts
        .map_err(move |message| unreachable(&host, message))
        .boxed())
}

async fn collect(host: &str, response: Response) -> Result<Bytes, Error> {
    let body = Limited::new(Body::from(response), MAX_SIZE);
    match timeout(PART_TIMEOUT, body.collect()).await {
        Ok(Ok(body)) => Ok(body.to_bytes()),
        Ok(Err(error)) => Err(unreachable(host, with_causes(&*error))),
        Err(_) => Err(unreachable(host, "the response is incomplete".to_owned())),
    }
}

fn unreachable(host: &str, message: String) -> Error {
    Error::Unreachable {
        host: host.to_owned(),
        message,
    }
}

/// Sends a request, and repeats it if the server is not available. All requests to the Image
/// Factory can be repeated.
async fn send(
    host: &str,
    method: Method,
    path: &str,
    body: String,
    limit: Duration,
) -> Result<Response, Error> {
    let attempt = || async {
        match timeout(limit, Box::pin(follow(host, &method, path, &body))).await {
            Ok(Ok(response)) if response.status().is_success() => Ok(Some(response)),
            Ok(Ok(response)) => Err(refusal(host, response).await),
            Ok(Err(error)) if error.is::<InsecureRedirect>() => Err(Error::Malformed {
                host: host.to_owned(),
                message: error.to_string(),
            }),
            Ok(Err(error)) => Err(unreachable(host, with_causes(&*error))),
            // A timeout is not repeated.
            Err(_) => Ok(None),
        }
    };
    attempt
        .retry(PAUSES)
        .when(|error| match error {
            Error::Unreachable { .. } => true,
            Error::Refused { status, .. } => *status == 429 || *status >= 500,
            Error::Malformed { .. } => false,
        })
        .notify(|error, _| {
            tracing::debug!(host, path, %error, "repeating a request to the Image Factory");
        })
        .await?
        .ok_or_else(|| unreachable(host, format!("timeout after {} seconds", limit.as_secs())))
}

async fn refusal(host: &str, response: Response) -> Error {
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

pub(crate) fn url(host: &str, path: &str) -> String {
    let scheme = if is_loopback(host) { "http" } else { "https" };
    format!("{scheme}://{host}{path}")
}

/// Sends a request, and follows redirects. reqwest would turn a redirected `POST` into a `GET`, and
/// keep the proxy settings of the first URL.
async fn follow(host: &str, method: &Method, path: &str, body: &str) -> Result<Response, Cause> {
    let mut url: Url = url(host, path).parse()?;
    for _ in 0..=MAX_REDIRECTS {
        let has_tls = url.scheme() != "http";
        let client = tokio::task::spawn_blocking(move || client(has_tls)).await??;
        let request = client
            .request(method.clone(), url.clone())
            .header(header::CONTENT_TYPE, "application/json")
            .body(body.to_owned());
        // The URL of a download can be a credential.
        let response = request.send().await.map_err(reqwest::Error::without_url)?;
        if !matches!(response.status().as_u16(), 301..=303 | 307 | 308) {
            return Ok(response);
        }
        let location = response
            .headers()
            .get(header::LOCATION)
            .ok_or("the redirect has no location")?
            .to_str()?;
        url = redirect_target(&url, location)?;
    }
    Err("there are too many redirects".into())
}

/// Returns where a redirect leads. HTTP is allowed only from one host on this computer to another.
fn redirect_target(from: &Url, location: &str) -> Result<Url, Cause> {
    let target = from.join(location)?;
    let host = target.host_str().unwrap_or_default();
    match target.scheme() {
        "https" => Ok(target),
        "http" if from.scheme() == "http" && is_loopback(host) => Ok(target),
        _ => Err(InsecureRedirect(host.to_owned()).into()),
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

/// With TLS, reads the certificates of the operating system, or those in `SSL_CERT_FILE`, which
/// reqwest's own verifier ignores on macOS. Without TLS, the host is on this computer.
fn client(has_tls: bool) -> Result<Client, Cause> {
    let mut builder = Client::builder()
        .user_agent("terraform-provider-inferadb")
        .connect_timeout(CONNECT_TIMEOUT)
        .tcp_keepalive(KEEPALIVE)
        .redirect(redirect::Policy::none());
    let mut roots = RootCertStore::empty();
    if has_tls {
        let native = rustls_native_certs::load_native_certs();
        roots.add_parsable_certificates(native.certs);
        if roots.is_empty() {
            return Err(format!("no root CA certificates found: {:?}", native.errors).into());
        }
    } else {
        builder = builder.no_proxy();
    }
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let tls = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Ok(builder.tls_backend_preconfigured(tls).build()?)
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use test_server::Response;

    use super::*;

    /// Answers one request with each status, and then closes connections. Returns the host.
    fn serve(statuses: &'static [u16]) -> String {
        let statuses = Mutex::new(statuses.iter());
        let address = test_server::serve(move |_| match statuses.lock().unwrap().next() {
            Some(status) => {
                Response::new(*status, "ok").with_header("location", "http://127.0.0.1:1/?secret")
            }
            None => Response::disconnect(),
        });
        address.to_string()
    }

    #[tokio::test]
    async fn repeats_only_temporary_failures_and_only_twice() {
        let parts = download(&serve(&[503, 429, 200]), "/", PART_TIMEOUT)
            .await
            .unwrap();
        assert_eq!(parts.try_collect::<Vec<_>>().await.unwrap().concat(), b"ok");
        let result = get(&serve(&[500, 502, 503, 200]), "/", PART_TIMEOUT).await;
        assert!(matches!(result, Err(Error::Refused { status: 503, .. })));
        let result = get(&serve(&[404, 200]), "/", PART_TIMEOUT).await;
        assert!(matches!(result, Err(Error::Refused { status: 404, .. })));
    }

    #[tokio::test]
    async fn errors_leave_out_the_url_of_a_redirect() {
        let result = get(&serve(&[302; 3]), "/", PART_TIMEOUT).await;
        let message = result.unwrap_err().to_string();
        assert!(
            message.contains("refused") && !message.contains("secret"),
            "{message}"
        );
    }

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
