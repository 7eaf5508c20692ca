//! moto's servers: forks of one child process, which end with this process.

pub(crate) mod arns;
mod cache;

use std::net::{Shutdown, SocketAddr};
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderValue, Method, StatusCode, header};
use http_body_util::{BodyExt, Full};
use hyper_util::rt::TokioIo;
use sandbox_core::xml::Element;
use tokio::net::TcpStream;

use self::cache::Cache;
use crate::error::Error;
use crate::python::LIMIT;
use crate::python::fork_server::{MOTO as SERVER, read_address};
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// A running server.
pub(crate) struct Moto {
    address: SocketAddr,
    /// The server ends when this is closed.
    lifeline: std::net::TcpStream,
    cache: Cache,
}

/// Account and region for a call of the sandbox itself.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Caller<'a> {
    pub(crate) account: &'a str,
    pub(crate) region: &'a str,
}

pub(crate) const EC2_VERSION: &str = "2016-11-15";
pub(crate) const ELBV2_VERSION: &str = "2015-12-01";
pub(crate) const IAM_VERSION: &str = "2010-05-08";

impl Moto {
    /// Starts a server, and waits until it listens.
    pub(crate) async fn start() -> Result<Self, Error> {
        let mut lifeline = SERVER.connect().await?;
        let address = read_address(&mut lifeline, LIMIT)
            .await
            .map_err(|source| SERVER.error(source))?;
        let lifeline = lifeline.into_std().map_err(|source| SERVER.error(source))?;
        Ok(Self {
            address,
            lifeline,
            cache: Cache::default(),
        })
    }

    /// Stops the server.
    pub(crate) fn end(&self) {
        if let Err(error) = self.lifeline.shutdown(Shutdown::Both) {
            tracing::debug!("moto has already ended: {error}");
        }
    }

    /// Forwards the request of a client.
    pub(crate) async fn forward(
        &self,
        request: &Request,
        account: &str,
    ) -> Result<Response, AwsError> {
        let mut builder = http::Request::builder()
            .method(request.method.clone())
            .uri(&request.target);
        if let Some(headers) = builder.headers_mut() {
            for (name, value) in &request.headers {
                let hop = [
                    header::HOST,
                    header::CONTENT_LENGTH,
                    header::TRANSFER_ENCODING,
                    header::CONNECTION,
                    header::EXPECT,
                ];
                if !hop.contains(name) {
                    headers.append(name.clone(), value.clone());
                }
            }
        }
        let body = if request.parameters.is_empty() {
            request.body.clone()
        } else {
            Bytes::from(request.parameters.encode())
        };
        if !request.parameters.is_empty() {
            builder = builder.method(Method::POST).uri("/");
            if let Some(headers) = builder.headers_mut() {
                headers.insert(
                    header::CONTENT_TYPE,
                    HeaderValue::from_static("application/x-www-form-urlencoded"),
                );
            }
        }
        self.send(builder, body, account).await
    }

    /// Calls a service with a query protocol. Such calls do not appear in the ledger.
    pub(crate) async fn query(
        &self,
        service: &str,
        caller: Caller<'_>,
        parameters: &Parameters,
    ) -> Result<Element, AwsError> {
        let builder = http::Request::builder()
            .method(Method::POST)
            .uri("/")
            .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
            .header(header::AUTHORIZATION, authorization(service, caller.region));
        let response = self
            .send(builder, Bytes::from(parameters.encode()), caller.account)
            .await?;
        into_result(&response)
    }

    /// Calls EC2.
    pub(crate) async fn ec2(
        &self,
        caller: Caller<'_>,
        action: &str,
        pairs: &[(&str, &str)],
    ) -> Result<Element, AwsError> {
        self.query("ec2", caller, &Parameters::of(action, EC2_VERSION, pairs))
            .await
    }

    /// Calls a REST service.
    pub(crate) async fn rest(
        &self,
        service: &str,
        caller: Caller<'_>,
        method: Method,
        target: &str,
        body: String,
    ) -> Result<Element, AwsError> {
        let builder = http::Request::builder()
            .method(method)
            .uri(target)
            .header(header::AUTHORIZATION, authorization(service, caller.region));
        let response = self
            .send(builder, Bytes::from(body), caller.account)
            .await?;
        into_result(&response)
    }

    /// Calls a REST service whose response is not XML.
    pub(crate) async fn rest_text(
        &self,
        service: &str,
        caller: Caller<'_>,
        target: &str,
    ) -> Result<String, AwsError> {
        let builder = http::Request::builder()
            .method(Method::GET)
            .uri(target)
            .header(header::AUTHORIZATION, authorization(service, caller.region));
        let response = self.send(builder, Bytes::new(), caller.account).await?;
        if response.is_ok() {
            Ok(String::from_utf8_lossy(&response.body).into_owned())
        } else {
            Err(AwsError::new(&response.code(), "").with_status(response.status))
        }
    }

    async fn send(
        &self,
        builder: http::request::Builder,
        body: Bytes,
        account: &str,
    ) -> Result<Response, AwsError> {
        let request = builder
            .header(header::HOST, self.address.to_string())
            .header("x-moto-account-id", account)
            .body(body)
            .map_err(|error| unavailable(&error))?;
        self.cache
            .respond(request, |request| self.exchange(request.map(Full::new)))
            .await
    }

    async fn exchange(&self, request: http::Request<Full<Bytes>>) -> Result<Response, AwsError> {
        let stream = TcpStream::connect(self.address)
            .await
            .map_err(|error| unavailable(&error))?;
        let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream))
            .await
            .map_err(|error| unavailable(&error))?;
        let driver = tokio::spawn(connection);
        let exchange = async {
            let response = sender.send_request(request).await?;
            let (parts, body) = response.into_parts();
            Ok::<_, hyper::Error>((parts, body.collect().await?.to_bytes()))
        };
        let result = tokio::time::timeout(Duration::from_mins(1), exchange).await;
        driver.abort();
        let (parts, body) = result
            .map_err(|error| unavailable(&error))?
            .map_err(|error| unavailable(&error))?;
        let mut headers = parts.headers;
        for name in [
            header::CONTENT_LENGTH,
            header::TRANSFER_ENCODING,
            header::CONNECTION,
        ] {
            headers.remove(name);
        }
        Ok(Response {
            status: parts.status,
            headers,
            body,
        })
    }
}

fn authorization(service: &str, region: &str) -> String {
    format!(
        "AWS4-HMAC-SHA256 Credential=AKIASANDBOX/20260101/{region}/{service}/aws4_request, \
         SignedHeaders=host, Signature=0"
    )
}

fn into_result(response: &Response) -> Result<Element, AwsError> {
    if response.is_ok() {
        return Ok(response.tree());
    }
    let tree = response.tree();
    let message = tree
        .all("Message")
        .first()
        .map_or_default(|message| message.text().to_owned());
    Err(AwsError {
        status: response.status,
        code: response.code(),
        message,
    })
}

/// Returns the server error that clients get if moto does not respond.
fn unavailable(error: &dyn std::fmt::Display) -> AwsError {
    tracing::error!("moto does not respond: {error}");
    AwsError::new("SandboxBroken", format!("moto does not respond: {error}"))
        .with_status(StatusCode::INTERNAL_SERVER_ERROR)
}
