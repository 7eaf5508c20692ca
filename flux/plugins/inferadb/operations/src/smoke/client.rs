//! The HTTP client of the smoke test. Each request has its own connection, so a run reaches several
//! proxies and pods.

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, Method, Request, StatusCode, Uri, header};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper_rustls::{
    FixedServerNameResolver, HttpsConnector, HttpsConnectorBuilder, MaybeHttpsStream,
};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioIo;
use inferadb_terminal::error::{Error, Result, root_cause};
use rustls::pki_types::ServerName;
use serde_json::Value;
use time::OffsetDateTime;
use tokio::net::TcpStream;
use tower::Service as _;

use super::Target;
use crate::certificates;
use crate::duration::short;
use crate::secret::Secret;

/// Longer than the gateway's own timeout, whose answer says more.
const TIMEOUT: Duration = Duration::from_secs(20);
const MAX_BODY: usize = 1 << 20;

pub(super) struct Client<'a> {
    target: &'a Target,
    connector: HttpsConnector<HttpConnector>,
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

impl<'a> Client<'a> {
    pub(super) fn new(target: &'a Target) -> Result<Self> {
        let name = ServerName::try_from(target.url.host.trim_matches(['[', ']']).to_owned())
            .map_err(|_| Error::new(format!("`{}` is not a host name", target.url.host)))?;
        let tls = rustls::ClientConfig::builder_with_provider(
            rustls::crypto::aws_lc_rs::default_provider().into(),
        )
        .with_safe_default_protocol_versions()
        .map_err(|error| Error::new(error.to_string()))?
        .with_root_certificates(target.trusted.clone())
        .with_no_client_auth();
        let connector = HttpsConnectorBuilder::new()
            .with_tls_config(tls)
            .https_or_http()
            .with_server_name_resolver(FixedServerNameResolver::new(name))
            .enable_http1()
            .build();
        Ok(Self { target, connector })
    }

    /// Connects, and returns when the server's certificate expires.
    pub(super) async fn handshake(&self) -> Result<Option<OffsetDateTime>> {
        Ok(match self.connect().await? {
            MaybeHttpsStream::Https(stream) => {
                let chain = stream
                    .inner()
                    .get_ref()
                    .1
                    .peer_certificates()
                    .unwrap_or_default();
                chain
                    .first()
                    .and_then(|certificate| certificates::expiry(certificate))
            }
            MaybeHttpsStream::Http(_) => None,
        })
    }

    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        from: Credentials<'_>,
        body: Option<&Value>,
    ) -> Result<Response> {
        let mut request = Request::builder()
            .method(&method)
            .uri(path)
            .header(header::HOST, self.target.url.authority());
        request = request.header(
            header::USER_AGENT,
            concat!("flux-inferadb/", env!("CARGO_PKG_VERSION")),
        );
        request = match from {
            Credentials::None => request,
            Credentials::Cookie(cookie) => request.header(header::COOKIE, cookie.expose()),
            Credentials::Token(token) => {
                request.header(header::AUTHORIZATION, format!("Bearer {}", token.expose()))
            }
        };
        if body.is_some() {
            request = request.header(header::CONTENT_TYPE, "application/json");
        }
        let failed = |cause: String| Error::new(format!("{method} {path} got no answer: {cause}"));
        let body = Full::new(Bytes::from(body.map(Value::to_string).unwrap_or_default()));
        let request = request
            .body(body)
            .map_err(|error| failed(error.to_string()))?;
        let stream = self.connect().await?;
        let exchange = async {
            let (mut sender, connection) = hyper::client::conn::http1::handshake(stream).await?;
            tokio::spawn(connection);
            let (head, body) = sender.send_request(request).await?.into_parts();
            let body = Limited::new(body, MAX_BODY).collect().await?.to_bytes();
            let body = String::from_utf8_lossy(&body).into_owned().into();
            Ok::<_, Box<dyn std::error::Error + Send + Sync>>(Response {
                status: head.status,
                headers: head.headers,
                body,
            })
        };
        match tokio::time::timeout(TIMEOUT, exchange).await {
            Ok(result) => result.map_err(|error| failed(root_cause(&*error))),
            Err(_) => Err(failed(format!("timed out after {}", short(TIMEOUT)))),
        }
    }

    async fn connect(&self) -> Result<MaybeHttpsStream<TokioIo<TcpStream>>> {
        let address = self.target.address.authority();
        let uri: Uri = self
            .target
            .address
            .to_string()
            .parse()
            .map_err(|_| Error::new(format!("invalid address `{address}`")))?;
        let cause = match tokio::time::timeout(TIMEOUT, self.connector.clone().call(uri)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => root_cause(&*error),
            Err(_) => format!("timed out after {}", short(TIMEOUT)),
        };
        let next = if cause.contains("certificate") {
            format!(
                "The test trusts {}. Check the Certificate `public`, or pass `--ca-file`.",
                self.target.trust_source
            )
        } else {
            "Check the DNS record and the load balancer. To bypass DNS, pass `--connect-to`."
                .to_owned()
        };
        Err(Error::new(format!("cannot connect to {address}: {cause}")).next(next))
    }
}
