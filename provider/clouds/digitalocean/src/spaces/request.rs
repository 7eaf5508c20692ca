//! Signed requests to Spaces in one region.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use clouds::poll::Poll;
use http::{Method, Response, Uri};
use md5::{Digest, Md5};
use time::OffsetDateTime;
use zeroize::Zeroizing;

use super::signature::{AccessKey, encode};
use super::xml::Xml;
use crate::requests::{self, Failure, Repeat, Sender};

#[derive(Clone)]
pub(crate) struct Spaces {
    sender: Arc<Sender>,
    key: Arc<AccessKey>,
    template: String,
    endpoint: Uri,
    pub(super) region: String,
}

impl Spaces {
    pub(crate) fn new(
        sender: Arc<Sender>,
        template: &str,
        region: &str,
        key: Arc<AccessKey>,
    ) -> clouds::Result<Self> {
        let endpoint = requests::endpoint(
            "spaces_endpoint",
            &template.replace(' ', "").replace("{{.Region}}", region),
        )?;
        Ok(Self {
            sender,
            key,
            template: template.to_owned(),
            endpoint,
            region: region.to_owned(),
        })
    }

    pub(crate) fn in_region(&self, region: &str) -> clouds::Result<Self> {
        Self::new(
            Arc::clone(&self.sender),
            &self.template,
            region,
            Arc::clone(&self.key),
        )
    }

    pub(crate) fn host(&self) -> &str {
        self.endpoint
            .authority()
            .map_or("", |authority| authority.as_str())
    }

    /// Starts a request for `BUCKET` or `BUCKET/KEY`.
    pub(super) fn request(
        &self,
        operation: &'static str,
        method: Method,
        path: String,
    ) -> Request<'_> {
        let headers = BTreeMap::from([("host", self.host().to_owned())]);
        Request {
            spaces: self,
            operation,
            method,
            path,
            query: BTreeMap::new(),
            headers,
            body: Bytes::new(),
        }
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
        let document = format!(
            r#"<{root} xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{content}</{root}>"#
        );
        self.header("content-md5", &STANDARD.encode(Md5::digest(&document)))
            .body(document.as_bytes())
    }

    /// Retries while a bucket is being created or deleted, as
    /// digitalocean/terraform-provider-digitalocean does.
    pub(crate) async fn send(&self) -> Result<Response<Bytes>, Failure> {
        let mut poll = Poll::new(Duration::from_mins(5), Duration::from_secs(5));
        // Callers have seen the bucket in the list.
        let is_early = |code: &str| {
            code == "OperationAborted"
                || (code == "NoSuchBucket"
                    && ![Method::HEAD, Method::DELETE].contains(&self.method))
        };
        loop {
            match self.send_signed().await {
                Err(failure) if is_early(&failure.code) && poll.pause().await => {}
                result => return result,
            }
        }
    }

    async fn send_signed(&self) -> Result<Response<Bytes>, Failure> {
        let Spaces {
            sender,
            key,
            endpoint,
            ..
        } = self.spaces;
        let segments: Vec<String> = self.path.split('/').map(encode).collect();
        let path = format!(
            "{}/{}",
            endpoint.path().trim_end_matches('/'),
            segments.join("/")
        );
        let query = self
            .query
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect::<Vec<_>>()
            .join("&");
        let url = format!(
            "{}://{}{path}?{query}",
            endpoint.scheme_str().unwrap_or_default(),
            self.spaces.host()
        );
        let request = || {
            let mut headers = self.headers.clone();
            key.sign(
                (self.method.as_str(), &path, &query),
                &mut headers,
                &self.body,
                OffsetDateTime::now_utc(),
            );
            // hyper leaves it out for an empty body.
            if [Method::PUT, Method::POST].contains(&self.method) {
                headers.insert("content-length", self.body.len().to_string());
            }
            let builder = http::Request::builder()
                .method(&self.method)
                .uri(url.trim_end_matches('?'));
            headers
                .into_iter()
                .fold(builder, |builder, (name, value)| {
                    builder.header(name, value)
                })
                .body(self.body.clone())
        };
        let response = sender
            .send(Repeat::Safe, &request)
            .await
            .map_err(|message| self.failure(message))?;
        if response.status().is_success() {
            Ok(response)
        } else {
            Err(self.refusal(&response))
        }
    }

    /// Returns the response, which must have this root element. A response with the status 200 can
    /// still have errors.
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
        Failure::without_response(
            self.operation,
            &format!("`{}/{}`", self.spaces.host(), self.path),
            message,
        )
    }

    fn refusal(&self, response: &Response<Bytes>) -> Failure {
        let error = Xml::new(response.body());
        let status = response.status();
        let text = |name| {
            Some(error.text(name))
                .filter(|text| !text.is_empty())
                .unwrap_or_else(|| status.to_string())
        };
        Failure {
            status: Some(status.as_u16()),
            code: text("Code"),
            ..self.failure(text("Message"))
        }
    }
}
