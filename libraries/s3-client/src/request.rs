//! Signed requests to a service in one region.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use clouds::poll::Poll;
use http::{Method, Response, StatusCode, Uri};
use md5::{Digest, Md5};
use s3_signature::{AccessKey, Payload, url};
use serde::de::DeserializeOwned;
use zeroize::Zeroizing;

use crate::failure::{Failure, FailureKind};
use crate::responses::ErrorResponse;
use crate::sender::{Repeat, Sender, endpoint};
use crate::xml;

/// A service in one region.
#[derive(Clone)]
pub struct S3Client {
    sender: Arc<Sender>,
    key: Arc<AccessKey>,
    /// The name of the setting with the URL, and its value.
    setting: (&'static str, String),
    endpoint: Uri,
    pub(crate) region: String,
    /// The next step if the service does not know the key.
    remedy: &'static str,
}

impl S3Client {
    /// Takes the URL of the service from a setting. In it, `{{.Region}}` stands for the region.
    pub fn new(
        sender: Arc<Sender>,
        (setting, template): (&'static str, &str),
        region: &str,
        key: Arc<AccessKey>,
    ) -> clouds::Result<Self> {
        let endpoint = endpoint(
            setting,
            &template.replace(' ', "").replace("{{.Region}}", region),
        )?;
        Ok(Self {
            sender,
            key,
            setting: (setting, template.to_owned()),
            endpoint,
            region: region.to_owned(),
            remedy: "Check the ID and the secret of the access key.",
        })
    }

    /// Sets the next step for a key that the service does not know.
    #[must_use]
    pub fn with_remedy(self, remedy: &'static str) -> Self {
        Self { remedy, ..self }
    }

    /// Returns the same service in another region.
    pub fn in_region(&self, region: &str) -> clouds::Result<Self> {
        Self::new(
            Arc::clone(&self.sender),
            (self.setting.0, &self.setting.1),
            region,
            Arc::clone(&self.key),
        )
        .map(|client| client.with_remedy(self.remedy))
    }

    /// Returns the host of the service, with its port.
    pub fn host(&self) -> &str {
        self.endpoint
            .authority()
            .map_or("", |authority| authority.as_str())
    }

    /// Starts a request for `BUCKET` or `BUCKET/KEY`.
    pub(crate) fn request(
        &self,
        operation: &'static str,
        method: Method,
        path: String,
    ) -> Request<'_> {
        let headers = BTreeMap::from([("host", self.host().to_owned())]);
        Request {
            client: self,
            operation,
            method,
            path,
            query: BTreeMap::new(),
            headers,
            body: Bytes::new(),
        }
    }
}

/// A request that is not sent yet.
#[must_use]
pub struct Request<'a> {
    client: &'a S3Client,
    operation: &'static str,
    method: Method,
    path: String,
    query: BTreeMap<&'static str, String>,
    headers: BTreeMap<&'static str, String>,
    body: Bytes,
}

impl Request<'_> {
    pub(crate) fn query(mut self, name: &'static str, value: &str) -> Self {
        self.query.insert(name, value.to_owned());
        self
    }

    /// Sets a header.
    pub fn header(mut self, name: &'static str, value: &str) -> Self {
        self.headers.insert(name, value.to_owned());
        self
    }

    /// Sets the body, which can be secret.
    pub fn body(mut self, body: &[u8]) -> Self {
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
    pub async fn send(&self) -> Result<Response<Bytes>, Failure> {
        let mut poll = Poll::new(Duration::from_mins(5), Duration::from_secs(5));
        // `NoSuchBucket` is temporary here, because callers have seen the bucket in the list.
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
        let S3Client {
            sender,
            key,
            endpoint,
            ..
        } = self.client;
        let origin = endpoint.to_string();
        let query = self.query.iter().map(|(name, value)| (*name, &**value));
        let url = url(&origin, &self.path, query);
        let request = || {
            let mut builder = http::Request::builder().method(&self.method).uri(&url);
            for (name, value) in &self.headers {
                builder = builder.header(*name, value);
            }
            let mut request = builder.body(self.body.clone())?;
            let payload = Payload::Signed(&self.body);
            key.sign(
                (&self.method, &url),
                request.headers_mut(),
                payload,
                SystemTime::now(),
            )?;
            // hyper leaves out `content-length` for an empty body.
            if [Method::PUT, Method::POST].contains(&self.method) {
                request
                    .headers_mut()
                    .insert("content-length", self.body.len().into());
            }
            Ok(request)
        };
        let response = sender
            .send(Repeat::Safe, &request)
            .await
            .map_err(|message| self.failure(message))?;
        if response.status().is_success() {
            Ok(response)
        } else {
            Err(self.refusal(response.status(), &String::from_utf8_lossy(response.body())))
        }
    }

    /// Returns the response, which must have this root element.
    pub(crate) async fn read<T: DeserializeOwned>(&self, root: &str) -> Result<T, Failure> {
        self.parse(&self.document(root).await?)
    }

    /// Returns the XML of the response. A response with the status 200 can still have errors.
    pub(crate) async fn document(&self, root: &str) -> Result<String, Failure> {
        let response = self.send().await?;
        let document = str::from_utf8(response.body()).map_err(|error| self.invalid(error))?;
        let (name, errors) = xml::split(document, "Error").map_err(|error| self.invalid(error))?;
        match errors.first() {
            Some(error) => Err(self.refusal(response.status(), error)),
            None if name == "Error" => Err(self.refusal(response.status(), document)),
            // Otherwise, the page of a proxy would look like an empty list.
            None if name != root => Err(self.failure(format!("the response has no `{root}`"))),
            None => Ok(document.to_owned()),
        }
    }

    fn parse<T: DeserializeOwned>(&self, xml: &str) -> Result<T, Failure> {
        quick_xml::de::from_str(xml).map_err(|error| self.invalid(error))
    }

    fn invalid(&self, error: impl Display) -> Failure {
        self.failure(format!("the response is invalid: {error}"))
    }

    fn failure(&self, message: String) -> Failure {
        Failure::without_response(
            self.operation,
            &format!("`{}/{}`", self.client.host(), self.path),
            message,
        )
    }

    fn refusal(&self, status: StatusCode, body: &str) -> Failure {
        // The body may not parse: the response to `HEAD` has none, and that of a proxy is not XML.
        let error: ErrorResponse = self.parse(body).unwrap_or_default();
        let text = |text: Option<String>| {
            text.filter(|text| !text.is_empty())
                .unwrap_or_else(|| status.to_string())
        };
        let code = text(error.code);
        let message = clouds::with_request_id(text(error.message), error.request_id.as_deref());
        let kind = if status == StatusCode::UNAUTHORIZED
            || ["InvalidAccessKeyId", "SignatureDoesNotMatch"].contains(&&*code)
        {
            FailureKind::Credentials(self.client.remedy)
        } else if status == StatusCode::FORBIDDEN {
            FailureKind::Denied
        } else {
            FailureKind::Other
        };
        Failure {
            status: Some(status.as_u16()),
            code,
            kind,
            ..self.failure(message)
        }
    }
}
