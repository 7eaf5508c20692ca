//! What the server does with a request: it responds, or misbehaves.

use std::io::{self, Write as _};
use std::net::TcpStream;

use bytes::Bytes;
use http_body_util::Full;
use serde_json::Value;

pub(crate) type Takeover = Box<dyn FnOnce(TcpStream) -> io::Result<()>>;

/// The answer to a request.
#[must_use]
pub struct Response {
    pub(crate) message: Option<hyper::Response<Full<Bytes>>>,
    /// Gets the connection after the message.
    pub(crate) takeover: Option<Takeover>,
}

impl Response {
    /// Responds with a body.
    pub fn new(status: u16, body: impl Into<Vec<u8>>) -> Self {
        let message = hyper::Response::builder()
            .status(status)
            .header("connection", "close")
            .body(Full::from(body.into()));
        Self {
            message: Some(message.unwrap()),
            takeover: None,
        }
    }

    /// Responds without a body.
    pub fn empty(status: u16) -> Self {
        Self::new(status, "")
    }

    /// Responds with JSON.
    pub fn json(status: u16, body: &Value) -> Self {
        Self::new(status, body.to_string()).with_header("content-type", "application/json")
    }

    /// Switches to another protocol, which `speak` implements. Does not support TLS.
    pub fn upgrade(
        protocol: &str,
        speak: impl FnOnce(TcpStream) -> io::Result<()> + 'static,
    ) -> Self {
        let mut response = Self::empty(101)
            .with_header("connection", "Upgrade")
            .with_header("upgrade", protocol);
        response.takeover = Some(Box::new(speak));
        response
    }

    /// Passes the connection to a function, for a response that never starts or never ends. Does
    /// not support TLS.
    pub fn take_over(write: impl FnOnce(TcpStream) -> io::Result<()> + 'static) -> Self {
        Self {
            message: None,
            takeover: Some(Box::new(write)),
        }
    }

    /// Sends exactly these bytes, which need not be valid HTTP. Does not support TLS.
    pub fn raw(bytes: impl Into<Vec<u8>>) -> Self {
        let bytes = bytes.into();
        Self::take_over(move |mut stream| stream.write_all(&bytes))
    }

    /// Closes the connection without a response.
    pub fn disconnect() -> Self {
        Self::take_over(|_| Ok(()))
    }

    /// Sets a header. `name` is in lower case.
    pub fn with_header(mut self, name: &'static str, value: &str) -> Self {
        let headers = self.message.as_mut().unwrap().headers_mut();
        headers.insert(name, value.parse().unwrap());
        self
    }
}
