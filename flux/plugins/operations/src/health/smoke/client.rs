//! The HTTP client of the smoke test. Each request has its own connection, so a run reaches several
//! proxies and pods.

use std::sync::Arc;
use std::time::Duration;

use error_causes::root_cause;
use http::{HeaderMap, Method, StatusCode, header};
use http_body_util::{BodyExt as _, Limited};
use inferadb_fleet::http::{USER_AGENT, tls_config};
use inferadb_terminal::error::{Error, Result};
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::redirect::Policy;
use rustls::pki_types::ServerName;
use serde_json::Value;
use time::OffsetDateTime;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::target::Endpoint;
use super::verifier::require_name;
use crate::clients::certificates;
use crate::output::duration::{short, until};
use crate::output::secret::Secret;

/// Longer than the gateway's own timeout, whose answer says more.
const TIMEOUT: Duration = Duration::from_secs(20);
const MAX_BODY: usize = 1 << 20;

pub(super) struct Client<'a> {
    endpoint: &'a Endpoint,
    name: ServerName<'static>,
    tls: TlsConnector,
    http: reqwest::Client,
}

/// How a request is authenticated.
#[derive(Clone, Copy)]
pub(super) enum Credentials<'a> {
    None,
    Cookie(&'a Secret),
    Token(&'a Secret),
}

pub(super) struct Response {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Secret,
}

/// Resolves every name as this host.
struct ConnectTo(String);

impl Resolve for ConnectTo {
    fn resolve(&self, _: Name) -> Resolving {
        let lookup = tokio::net::lookup_host((self.0.clone(), 0));
        Box::pin(async { Ok(Box::new(lookup.await?) as Addrs) })
    }
}

impl<'a> Client<'a> {
    pub(super) fn new(endpoint: &'a Endpoint) -> Result<Self> {
        let Endpoint { url, address, .. } = endpoint;
        let name = ServerName::try_from(url.name().to_owned())
            .map_err(|_| Error::new(format!("`{}` is not a host name", url.host)))?;
        let mut tls =
            tls_config(endpoint.trusted.clone()).map_err(|error| Error::new(error.to_string()))?;
        // reqwest asks no resolver for an IP address, so requests must name the other address.
        if url.is_tls && matches!(name, ServerName::IpAddress(_)) {
            tls.enable_sni = false;
            require_name(&mut tls, endpoint.trusted.clone(), name.clone())?;
        }
        let http = reqwest::Client::builder()
            .tls_backend_preconfigured(tls.clone())
            .dns_resolver(ConnectTo(address.name().to_owned()))
            .no_proxy()
            .redirect(Policy::none())
            .pool_max_idle_per_host(0)
            .user_agent(USER_AGENT)
            .build()
            .map_err(|error| Error::new(root_cause(&error)))?;
        Ok(Self {
            endpoint,
            name,
            tls: Arc::new(tls).into(),
            http,
        })
    }

    /// Connects without a request, and describes the server's certificate.
    pub(super) async fn certificate(&self) -> Result<String> {
        Ok(match self.handshake().await? {
            Some(expiry) => format!(
                "trusted by {}, expires in {}",
                self.endpoint.trust_source,
                short(until(expiry))
            ),
            None => "not used".to_owned(),
        })
    }

    /// Returns when the server's certificate expires.
    async fn handshake(&self) -> Result<Option<OffsetDateTime>> {
        let address = &self.endpoint.address;
        let connect = async {
            let stream = TcpStream::connect((address.name(), address.port())).await?;
            if !address.is_tls {
                return Ok(None);
            }
            let stream = self.tls.connect(self.name.clone(), stream).await?;
            let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
            std::io::Result::Ok(
                chain
                    .first()
                    .and_then(|certificate| certificates::expiry(certificate)),
            )
        };
        match tokio::time::timeout(TIMEOUT, connect).await {
            Ok(result) => result.map_err(|error| self.cannot_connect(&root_cause(&error))),
            Err(_) => Err(self.cannot_connect(&timed_out())),
        }
    }

    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        from: Credentials<'_>,
        body: Option<&Value>,
    ) -> Result<Response> {
        let Endpoint { url, address, .. } = self.endpoint;
        // The certificate must have the name in the URL, wherever the connection goes.
        let location = if url.is_tls && matches!(self.name, ServerName::DnsName(_)) {
            format!("https://{}:{}{path}", url.host, address.port())
        } else {
            format!("{address}{path}")
        };
        let mut request = self
            .http
            .request(method.clone(), location)
            .header(header::HOST, url.authority());
        request = match from {
            Credentials::None => request,
            Credentials::Cookie(cookie) => request.header(header::COOKIE, cookie.expose()),
            Credentials::Token(token) => request.bearer_auth(token.expose()),
        };
        if let Some(body) = body {
            request = request.json(body);
        }
        let failed = |cause: String| Error::new(format!("{method} {path} got no answer: {cause}"));
        let exchange = async {
            let response = request.send().await.map_err(|error| {
                if error.is_connect() {
                    self.cannot_connect(&root_cause(&error))
                } else {
                    failed(root_cause(&error))
                }
            })?;
            let (head, body) = http::Response::from(response).into_parts();
            let body = Limited::new(body, MAX_BODY)
                .collect()
                .await
                .map_err(|error| failed(root_cause(&*error)))?;
            Ok(Response {
                status: head.status,
                headers: head.headers,
                body: String::from_utf8_lossy(&body.to_bytes())
                    .into_owned()
                    .into(),
            })
        };
        tokio::time::timeout(TIMEOUT, exchange)
            .await
            .map_err(|_| failed(timed_out()))?
    }

    fn cannot_connect(&self, cause: &str) -> Error {
        let address = self.endpoint.address.authority();
        let next = if cause.contains("certificate") {
            format!(
                "The test trusts {}. Check the Certificate in `envoy-gateway-system`, or pass `--ca-file`.",
                self.endpoint.trust_source
            )
        } else {
            "Check the DNS record and the load balancer. To bypass DNS, pass `--connect-to`."
                .to_owned()
        };
        Error::new(format!("cannot connect to {address}: {cause}")).next(next)
    }
}

fn timed_out() -> String {
    format!("timed out after {}", short(TIMEOUT))
}
