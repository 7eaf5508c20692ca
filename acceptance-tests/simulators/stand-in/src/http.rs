//! HTTP/1.1, with one request for each connection.

use std::io::{Read, Write};

use serde_json::{Value, json};

pub(crate) struct Request {
    pub(crate) method: String,
    pub(crate) path: String,
    headers: Vec<(String, String)>,
    /// `Null` if it is not JSON.
    pub(crate) body: Value,
}

impl Request {
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers
            .iter()
            .find(|(key, _)| key.eq_ignore_ascii_case(name))
            .map(|(_, value)| value.as_str())
    }

    /// Reads a request, and also returns its bytes.
    pub(crate) fn read(stream: &mut impl Read) -> Option<(Self, Vec<u8>)> {
        let mut bytes = Vec::new();
        let mut chunk = [0; 4096];
        while let Ok(length @ 1..) = stream.read(&mut chunk) {
            bytes.extend_from_slice(&chunk[..length]);
            if let Some(request) = Self::parse(&bytes) {
                return Some((request, bytes));
            }
        }
        None
    }

    /// Returns `None` until the request is complete.
    fn parse(bytes: &[u8]) -> Option<Self> {
        let mut headers = [httparse::EMPTY_HEADER; 32];
        let mut head = httparse::Request::new(&mut headers);
        let httparse::Status::Complete(start) = head.parse(bytes).ok()? else {
            return None;
        };
        let headers = head.headers.iter().map(|header| {
            (
                header.name.to_owned(),
                String::from_utf8_lossy(header.value).into(),
            )
        });
        let request = Self {
            method: head.method?.to_owned(),
            path: head.path?.to_owned(),
            headers: headers.collect(),
            body: Value::Null,
        };
        let length: usize = request
            .header("content-length")
            .unwrap_or("0")
            .parse()
            .ok()?;
        Some(Self {
            body: serde_json::from_slice(bytes.get(start..start + length)?).unwrap_or_default(),
            ..request
        })
    }
}

pub(crate) struct Response {
    status: u16,
    headers: String,
    body: String,
}

impl Response {
    pub(crate) fn text(status: u16, body: &str) -> Self {
        Self {
            status,
            headers: String::new(),
            body: body.to_owned(),
        }
    }

    pub(crate) fn json(status: u16, body: &Value) -> Self {
        Self::text(status, &body.to_string()).with_header("content-type", "application/json")
    }

    pub(crate) fn error(status: u16, message: &str) -> Self {
        Self::json(status, &json!({ "error": message }))
    }

    pub(crate) fn with_header(self, name: &str, value: &str) -> Self {
        Self {
            headers: format!("{}{name}: {value}\r\n", self.headers),
            ..self
        }
    }

    pub(crate) fn write(&self, stream: &mut impl Write) -> std::io::Result<()> {
        let Self {
            status,
            headers,
            body,
        } = self;
        let response = format!(
            "HTTP/1.1 {status} \r\n{headers}content-length: {}\r\nconnection: close\r\n\r\n{body}",
            body.len()
        );
        stream.write_all(response.as_bytes())?;
        stream.flush()
    }
}

pub(crate) fn serve(stream: &mut (impl Read + Write), answer: impl FnOnce(&Request) -> Response) {
    if let Some((request, _)) = Request::read(stream) {
        let _ = answer(&request).write(stream);
    }
}
