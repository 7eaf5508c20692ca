//! Signed requests to Spaces in one region.

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::{Method, Response, Uri};
use md5::{Digest, Md5};
use time::OffsetDateTime;
use zeroize::Zeroizing;

use super::signature::{AccessKey, encode};
use super::xml::Xml;
use crate::transport::{self, Failure, Repeat, Transport};

#[derive(Clone)]
pub(crate) struct Spaces {
    transport: Arc<Transport>,
    key: Arc<AccessKey>,
    template: String,
    endpoint: Uri,
    pub(super) region: String,
}

impl Spaces {
    pub(crate) fn new(transport: Arc<Transport>, template: &str, region: &str, key: Arc<AccessKey>) -> clouds::Result<Self> {
        let endpoint = transport::endpoint("spaces_endpoint", &template.replace(' ', "").replace("{{.Region}}", region))?;
        Ok(Self { transport, key, template: template.to_owned(), endpoint, region: region.to_owned() })
    }

    pub(crate) fn in_region(&self, region: &str) -> clouds::Result<Self> {
        Self::new(Arc::clone(&self.transport), &self.template, region, Arc::clone(&self.key))
    }

    pub(crate) fn host(&self) -> &str {
        self.endpoint.authority().map_or("", |authority| authority.as_str())
    }

    /// Starts a request for `BUCKET` or `BUCKET/KEY`.
    pub(super) fn request(&self, operation: &'static str, method: Method, path: String) -> Request<'_> {
        let headers = BTreeMap::from([("host", self.host().to_owned())]);
        Request { spaces: self, operation, method, path, query: BTreeMap::new(), headers, body: Bytes::new() }
    }
}

#[must_use]
pub(crate) struct Request<'a> {
    spaces: &'a Spaces,
    operation: &'static str,
    method: Method,
    path: String,
    query: BTreeMap<&'static str, String>,
    headers: BTreeMap<&'static str, String>,
    body: Bytes,
}

impl Request<'_> {
    pub(crate) fn query(mut self, name: &'static str, value: &str) -> Self {
        self.query.insert(name, encode(value));
        self
    }

    pub(crate) fn header(mut self, name: &'static str, value: &str) -> Self {
        self.headers.insert(name, value.to_owned());
        self
    }

    pub(crate) fn body(mut self, body: &[u8]) -> Self {
        self.body = Bytes::from_owner(Zeroizing::new(body.to_vec()));
        self
    }

    /// Sends a document. Some calls require its MD5.
    pub(crate) fn xml(self, root: &str, content: &str) -> Self {
        let document = format!(r#"<{root} xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{content}</{root}>"#);
        self.header("content-md5", &STANDARD.encode(Md5::digest(&document))).body(document.as_bytes())
    }

    pub(crate) async fn send(&self) -> Result<Response<Bytes>, Failure> {
        let Spaces { transport, key, endpoint, .. } = self.spaces;
        let segments: Vec<String> = self.path.split('/').map(encode).collect();
        let path = format!("{}/{}", endpoint.path().trim_end_matches('/'), segments.join("/"));
        let query = self.query.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join("&");
        let url = format!("{}://{}{path}?{query}", endpoint.scheme_str().unwrap_or_default(), self.spaces.host());
        let request = || {
            let mut headers = self.headers.clone();
            key.sign((self.method.as_str(), &path, &query), &mut headers, &self.body, OffsetDateTime::now_utc());
            // hyper leaves it out for an empty body.
            if [Method::PUT, Method::POST].contains(&self.method) {
                headers.insert("content-length", self.body.len().to_string());
            }
            let builder = http::Request::builder().method(&self.method).uri(url.trim_end_matches('?'));
            headers.into_iter().fold(builder, |builder, (name, value)| builder.header(name, value)).body(self.body.clone())
        };
        let response = transport.send(Repeat::Safe, &request).await.map_err(|message| self.failure(message))?;
        if response.status().is_success() { Ok(response) } else { Err(self.refusal(&response)) }
    }

    /// Returns the response, which must have this root element. A response with the status 200 can still have errors.
    pub(crate) async fn read(&self, root: &str) -> Result<Xml, Failure> {
        let response = self.send().await?;
        let document = Xml::new(response.body());
        if !document.all("Error").is_empty() {
            return Err(self.refusal(&response));
        }
        // Otherwise, the page of a proxy would look like an empty list.
        if !document.0.contains(&format!("<{root}")) {
            return Err(self.failure(format!("the response has no `{root}`")));
        }
        Ok(document)
    }

    fn failure(&self, message: String) -> Failure {
        Failure::without_response(self.operation, &format!("`{}/{}`", self.spaces.host(), self.path), message)
    }

    fn refusal(&self, response: &Response<Bytes>) -> Failure {
        let (error, status) = (Xml::new(response.body()), response.status());
        let text = |name| Some(error.text(name)).filter(|text| !text.is_empty()).unwrap_or_else(|| status.to_string());
        Failure { status: Some(status.as_u16()), code: text("Code"), ..self.failure(text("Message")) }
    }
}
