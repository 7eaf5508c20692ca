//! One request with its redirects, within limits. Any server may be hostile.

use std::io::Read as _;
use std::sync::Arc;
use std::time::Duration;

use hyper_util::client::proxy::matcher::Matcher;
use reqwest::blocking::{Client, ClientBuilder};
use reqwest::header::{AUTHORIZATION, HeaderMap, LOCATION};
use reqwest::redirect::Policy;
use reqwest::{Method, Url};

use super::access::is_among;
use super::resolver::Reach;

/// How the plugin introduces itself to servers.
pub const USER_AGENT: &str = concat!("flux-inferadb/", env!("CARGO_PKG_VERSION"));
/// The largest Helm repositories have an index of about 30 MiB.
const MAX_BYTES: u64 = 100 << 20;
const MAX_REDIRECTS: usize = 10;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// For the headers, and for each part of the body.
const READ_TIMEOUT: Duration = Duration::from_secs(30);
const TOTAL_TIMEOUT: Duration = Duration::from_mins(5);

pub(super) type Cause = Box<dyn std::error::Error + Send + Sync>;

/// The answer of a server, after redirects.
pub struct Response {
    pub(crate) url: Url,
    /// The HTTP status.
    pub status: u16,
    headers: HeaderMap,
    /// The whole content.
    pub body: Vec<u8>,
}

impl Response {
    /// Returns the value of a header. It is empty if the header is missing, or is not text.
    pub fn header(&self, name: &str) -> &str {
        let value = self.headers.get(name).and_then(|it| it.to_str().ok());
        value.unwrap_or_default()
    }
}

/// What to send.
pub(crate) struct Request<'r> {
    pub(crate) method: Method,
    pub(crate) url: &'r str,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Option<Vec<u8>>,
}

/// The servers that a client may connect to.
pub(super) struct Servers {
    /// Those that the user has named by URL.
    pub(super) chosen: Vec<Url>,
    /// Those that the user has named as `HOST` or `HOST:PORT`.
    pub(super) allowed: Vec<String>,
    pub(super) others: Reach,
}

impl Servers {
    pub(super) fn is_chosen(&self, url: &Url) -> bool {
        self.chosen.iter().any(|one| one.origin() == url.origin())
    }

    pub(super) fn is_named(&self, url: &Url) -> bool {
        self.is_chosen(url) || is_among(url, &self.allowed)
    }
}

pub(super) struct Transport {
    pub(super) servers: Servers,
    proxies: Matcher,
    /// For named servers and proxies, which can have local addresses.
    unrestricted: Client,
    remote_only: Client,
}

impl Transport {
    pub(super) fn new(servers: Servers) -> Result<Self, Cause> {
        let mut roots = rustls::RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        let tls = tls_config(roots)?;
        let builder = || {
            // The blocking builder's own timeout starts again with each read.
            ClientBuilder::from(reqwest::Client::builder().timeout(TOTAL_TIMEOUT))
                .timeout(READ_TIMEOUT)
                .connect_timeout(CONNECT_TIMEOUT)
                .tls_backend_preconfigured(tls.clone())
                .user_agent(USER_AGENT)
                .redirect(Policy::none())
        };
        Ok(Self {
            proxies: Matcher::from_env(),
            unrestricted: builder().build()?,
            remote_only: builder()
                .no_proxy()
                .dns_resolver(Arc::new(servers.others))
                .build()?,
            servers,
        })
    }

    /// Sends a request. It follows redirects itself, because the addresses that a client may reach
    /// depend on the server.
    pub(super) fn send(&self, request: &Request<'_>) -> Result<Response, Cause> {
        let mut url = Url::parse(request.url)?;
        let mut headers = request.headers.clone();
        let is_https = url.scheme() == "https";
        for _ in 0..=MAX_REDIRECTS {
            let mut builder = self
                .client(&url)?
                .request(request.method.clone(), url.clone())
                .headers(headers.clone());
            if let Some(body) = &request.body {
                builder = builder.body(body.clone());
            }
            let response = builder.send()?;
            let location = response.headers().get(LOCATION);
            let Some(location) = location.filter(|_| response.status().is_redirection()) else {
                return read(url, response);
            };
            let next = url.join(location.to_str()?)?;
            if is_https && next.scheme() != "https" {
                return Err("the server redirects from HTTPS to HTTP".into());
            }
            if next.origin() != url.origin() {
                if request.body.is_some() {
                    return Err("the server redirects an upload to another server".into());
                }
                headers.remove(AUTHORIZATION);
            }
            url = next;
        }
        Err("too many redirects".into())
    }

    fn client(&self, url: &Url) -> Result<&Client, Cause> {
        if self.servers.is_named(url) {
            return Ok(&self.unrestricted);
        }
        self.servers.others.check_literal(url)?;
        if self.proxies.intercept(&url.as_str().parse()?).is_none() {
            return Ok(&self.remote_only);
        }
        // A proxy resolves the name itself.
        self.servers.others.check_name(url)?;
        Ok(&self.unrestricted)
    }
}

/// Returns the TLS settings of a client that trusts only `roots`.
pub fn tls_config(roots: rustls::RootCertStore) -> Result<rustls::ClientConfig, rustls::Error> {
    let crypto = rustls::crypto::aws_lc_rs::default_provider();
    Ok(rustls::ClientConfig::builder_with_provider(crypto.into())
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth())
}

fn read(url: Url, response: reqwest::blocking::Response) -> Result<Response, Cause> {
    let status = response.status().as_u16();
    let headers = response.headers().clone();
    let mut body = Vec::new();
    response.take(MAX_BYTES + 1).read_to_end(&mut body)?;
    if body.len() as u64 > MAX_BYTES {
        return Err(format!("the answer is larger than {} MiB", MAX_BYTES >> 20).into());
    }
    Ok(Response {
        url,
        status,
        headers,
        body,
    })
}

#[cfg(test)]
mod tests {
    use std::io::{self, Write as _};

    use test_server::Response;

    use super::*;

    /// `/to/URL` redirects, `/loop` and `/endless` never end, and other paths echo the request.
    fn serve() -> Url {
        let address = test_server::serve(|request| {
            let path = &request.path;
            let redirect = |url| Response::empty(302).with_header("location", url);
            match path.strip_prefix("/to/") {
                Some(url) => redirect(url),
                None if path == "/loop" => redirect(path),
                None if path == "/endless" => Response::take_over(|mut stream| {
                    stream.write_all(b"HTTP/1.0 200 OK\r\n\r\n")?;
                    io::copy(&mut io::repeat(0), &mut stream).map(drop)
                }),
                None => Response::new(
                    200,
                    format!("{} {path} {:?}", request.method, request.headers),
                ),
            }
        });
        let port = address.port();
        format!("http://localhost:{port}/").parse().unwrap()
    }

    fn transport(chosen: Vec<Url>) -> Transport {
        let servers = Servers {
            chosen,
            allowed: Vec::new(),
            others: Reach::Internet,
        };
        Transport::new(servers).unwrap()
    }

    /// Returns the body, or the error.
    fn get(transport: &Transport, url: &str) -> String {
        let headers = HeaderMap::from_iter([(AUTHORIZATION, "hunter2".parse().unwrap())]);
        match transport.send(&Request {
            method: Method::GET,
            url,
            headers,
            body: None,
        }) {
            Ok(response) => String::from_utf8(response.body).unwrap(),
            Err(error) => error_causes::root_cause(&*error),
        }
    }

    #[test]
    fn credentials_stay_with_their_server() {
        let first = serve();
        let second = serve();
        let transport = transport(vec![first.clone(), second.clone()]);
        assert!(get(&transport, &format!("{first}to/{first}")).contains("hunter2"));
        for path in [format!("{second}"), format!("{second}to/{second}")] {
            let request = get(&transport, &format!("{first}to/{path}"));
            assert!(
                request.contains("GET / ") && !request.contains("hunter2"),
                "{request}"
            );
        }
    }

    #[test]
    fn a_chosen_server_has_limits_too() {
        let server = serve();
        let transport = transport(vec![server.clone()]);
        for (path, expected) in [
            ("loop", "too many redirects"),
            ("endless", "larger than 100 MiB"),
            ("to/http://localhost:1/", "is a local address"),
            ("to/http://0x7f.1:1/", "is a local address"),
        ] {
            let error = get(&transport, &format!("{server}{path}"));
            assert!(error.contains(expected), "{path}: {error}");
        }
    }
}
