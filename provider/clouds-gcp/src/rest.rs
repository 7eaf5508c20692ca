//! Calls the JSON APIs other than Compute Engine.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clouds::Result;
use clouds::shared_read::SharedReads;
use google_cloud_auth::credentials::{CacheableResource, Credentials};
use http::{Extensions, Method, StatusCode};
use reqwest::{Response, Url};
use serde_json::Value;
use tokio::time::timeout;

use crate::failure::{Failure, MAX_PAGES, causes, endless_list, retry};

/// One API.
#[derive(Clone)]
pub(crate) struct Rest {
    http: reqwest::Client,
    credentials: Credentials,
    /// Ends in `/v1/`.
    pub(crate) url: Url,
    reads: Arc<SharedReads<Vec<Value>>>,
}

#[derive(Clone)]
pub(crate) struct Request<'a> {
    rest: &'a Rest,
    pub(crate) operation: &'static str,
    /// For messages.
    name: String,
    method: Method,
    pub(crate) url: Url,
    headers: Vec<(&'static str, String)>,
    body: Bytes,
}

/// Returns a string of a response. Google leaves out empty values.
pub(crate) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// Returns a list of a response.
pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

impl Rest {
    pub(crate) fn new(http: reqwest::Client, credentials: Credentials, url: Url) -> Self {
        Self {
            http,
            credentials,
            url,
            reads: Arc::default(),
        }
    }

    /// `operation` is the permission that the call needs.
    pub(crate) fn request(
        &self,
        operation: &'static str,
        method: Method,
        path: &str,
    ) -> Request<'_> {
        let mut url = self.url.clone();
        url.set_path(&format!("{}{path}", self.url.path()));
        Request {
            rest: self,
            operation,
            name: path.to_owned(),
            method,
            url,
            headers: Vec::new(),
            body: Bytes::new(),
        }
    }
}

impl Request<'_> {
    /// Appends a segment to the path, and escapes its slashes.
    pub(crate) fn segment(mut self, segment: &str) -> Self {
        if let Ok(mut path) = self.url.path_segments_mut() {
            path.push(segment);
        }
        Self {
            name: format!("{}/{segment}", self.name),
            ..self
        }
    }

    pub(crate) fn query(mut self, key: &str, value: &str) -> Self {
        self.url.query_pairs_mut().append_pair(key, value);
        self
    }

    pub(crate) fn header(mut self, key: &'static str, value: &str) -> Self {
        self.headers.push((key, value.to_owned()));
        self
    }

    pub(crate) fn body(self, body: Bytes) -> Self {
        // Google requires the header for an empty body too.
        let request = self.header("content-length", &body.len().to_string());
        Self { body, ..request }
    }

    pub(crate) fn json(self, body: &Value) -> Self {
        self.header("content-type", "application/json")
            .body(body.to_string().into())
    }

    async fn attempt(&self) -> std::result::Result<Response, Failure> {
        let mut request = self
            .rest
            .http
            .request(self.method.clone(), self.url.clone())
            .body(self.body.clone());
        match timeout(
            Duration::from_secs(30),
            self.rest.credentials.headers(Extensions::new()),
        )
        .await
        {
            Ok(Ok(CacheableResource::New { data, .. })) => request = request.headers(data),
            Ok(Err(error)) => return Err(Failure::NoToken(causes(&error))),
            _ => {
                return Err(Failure::NoToken(
                    "the source of the credentials does not respond".to_owned(),
                ));
            }
        }
        for (key, value) in &self.headers {
            request = request.header(*key, value);
        }
        let response = request.send().await?;
        let status = response.status();
        // 308 confirms a part of an upload.
        if status.is_success()
            || (status == StatusCode::PERMANENT_REDIRECT && self.method == Method::PUT)
        {
            return Ok(response);
        }
        Err(Failure::from_body(
            status.as_u16(),
            &response.bytes().await?,
        ))
    }

    /// Returns the response before its body is read.
    pub(crate) async fn open(self) -> Result<Response> {
        retry(self.operation, &self.name, || self.attempt()).await
    }

    /// Returns the JSON object of the response.
    pub(crate) async fn send(self) -> Result<Value> {
        let attempt = || async {
            let response = self.attempt().await?;
            if response.status() == StatusCode::NO_CONTENT {
                return Ok(Value::Null);
            }
            let json = serde_json::from_slice(&response.bytes().await?)
                .ok()
                .filter(Value::is_object);
            json.ok_or_else(|| Failure::NoResponse("the response is not a JSON object".to_owned()))
        };
        retry(self.operation, &self.name, attempt).await
    }

    /// Like [`Request::pages`], but the clusters of a refresh share the result. Writes do not
    /// discard it.
    pub(crate) async fn shared_pages(
        self,
        field: &'static str,
        max_age: Duration,
    ) -> Result<Arc<Vec<Value>>> {
        let shared = self.rest.reads.of(self.url.as_str());
        let Self {
            rest,
            operation,
            name,
            method,
            url,
            headers,
            body,
        } = self;
        let rest = rest.clone();
        let read = || async move {
            Request {
                rest: &rest,
                operation,
                name,
                method,
                url,
                headers,
                body,
            }
            .pages(field)
            .await
        };
        shared.get(max_age, read).await
    }

    /// Returns the lists in a field of all pages.
    pub(crate) async fn pages(self, field: &str) -> Result<Vec<Value>> {
        let mut all = Vec::new();
        let mut request = self.clone();
        for _ in 0..MAX_PAGES {
            let page = request.send().await?;
            all.extend_from_slice(items(&page[field]));
            match page["nextPageToken"].as_str() {
                None | Some("") => return Ok(all),
                Some(token) => request = self.clone().query("pageToken", token),
            }
        }
        Err(endless_list(self.operation, &self.name))
    }
}

#[cfg(test)]
mod tests {

    use google_cloud_auth::credentials::anonymous;
    use test_server::Response;

    use super::*;

    #[tokio::test]
    async fn a_list_without_a_last_page_fails() {
        let address = test_server::serve(|_| Response::new(200, r#"{"nextPageToken": "again"}"#));
        let url = format!("http://{address}/v1/");
        let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
        let http = reqwest::Client::builder().no_proxy().build().unwrap();
        let rest = Rest::new(
            http,
            anonymous::Builder::new().build(),
            url.parse().unwrap(),
        );
        let list = rest
            .request("things.list", Method::GET, "things")
            .pages("items");
        let result = timeout(Duration::from_mins(1), list).await.unwrap();
        let error = result.unwrap_err().to_string();
        assert!(error.contains("has not ended after 1000 pages"), "{error}");
    }
}
