//! What a client has sent.

use http_body_util::BodyExt as _;
use hyper::HeaderMap;
use hyper::body::Incoming;
use serde_json::Value;

/// A request with its whole body.
#[derive(Clone)]
pub struct Request {
    /// Such as `GET`.
    pub method: String,
    /// With the query. For `CONNECT`, the host and the port.
    pub path: String,
    /// All headers.
    pub headers: HeaderMap,
    /// Empty if there is none.
    pub body: Vec<u8>,
}

impl Request {
    pub(crate) async fn read(request: hyper::Request<Incoming>) -> hyper::Result<Self> {
        let (head, body) = request.into_parts();
        Ok(Self {
            method: head.method.to_string(),
            path: head.uri.to_string(),
            headers: head.headers,
            body: body.collect().await?.to_bytes().into(),
        })
    }

    /// Returns the first header with this name.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// Returns the body, or `Null` if it is not JSON.
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }
}
