//! Uploads and downloads of objects, in parts.

use bytes::{Buf, Bytes, BytesMut};
use clouds::{Download, Error, Result, Upload};
use clouds_macros::async_trait;
use http::Method;
use reqwest::{Response, Url};
use serde_json::json;

use crate::failure::{Failure, if_exists, unless};
use crate::rest::{Request, Rest};

const OPERATION: &str = "storage.objects.create";
/// All parts but the last must be multiples of 256 KiB.
const PART_SIZE: usize = 8 << 20;

pub(super) struct ResumableUpload {
    rest: Rest,
    key: String,
    session: Url,
    /// Number of bytes that Google has confirmed.
    stored: usize,
    pending: BytesMut,
}

fn header<'r>(response: &'r Response, name: &str) -> Option<&'r str> {
    response.headers().get(name)?.to_str().ok()
}

fn failed(key: &str, cause: &str) -> Error {
    Error::Failed {
        operation: OPERATION,
        object: format!("`{key}`"),
        message: format!("{cause}. Try again"),
    }
}

impl ResumableUpload {
    pub(super) async fn start(rest: &Rest, bucket: &str, key: &str) -> Result<Self> {
        let mut request = rest
            .request(OPERATION, Method::POST, "b")
            .segment(bucket)
            .segment("o");
        request
            .url
            .set_path(&format!("/upload{}", request.url.path()));
        let response = request
            .query("uploadType", "resumable")
            .query("name", key)
            .json(&json!({ "name": key }))
            .open()
            .await?;
        let location = header(&response, "location").and_then(|url| Url::parse(url).ok());
        let location =
            location.ok_or_else(|| failed(key, "the response has no URL for the upload"))?;
        // Take only the path and the query of that URL, so that the token goes to no other host.
        let mut session = rest.url.clone();
        session.set_path(location.path());
        session.set_query(location.query());
        Ok(Self {
            rest: rest.clone(),
            key: key.to_owned(),
            session,
            stored: 0,
            pending: BytesMut::new(),
        })
    }

    fn request(&self, method: Method, body: Bytes) -> Request<'_> {
        let mut request = self.rest.request(OPERATION, method, &self.key).body(body);
        request.url = self.session.clone();
        request
    }

    /// Sends the next part, of which Google can store less than all. Returns whether the object is
    /// complete.
    async fn send_part(&mut self, total: &str) -> Result<bool> {
        let part = Bytes::copy_from_slice(&self.pending[..self.pending.len().min(PART_SIZE)]);
        let end = self.stored + part.len();
        let range = if part.is_empty() {
            "*".to_owned()
        } else {
            format!("{}-{}", self.stored, end - 1)
        };
        let response = self
            .request(Method::PUT, part)
            .header("content-range", &format!("bytes {range}/{total}"))
            .open()
            .await?;
        if response.status().is_success() {
            return Ok(true);
        }
        let last = header(&response, "range")
            .and_then(|range| range.strip_prefix("bytes=0-")?.parse::<usize>().ok());
        let last = last.filter(|last| (self.stored..end).contains(last));
        let stored = last.ok_or_else(|| failed(&self.key, "Google has not stored a part"))? + 1;
        self.pending.advance(stored - self.stored);
        self.stored = stored;
        Ok(false)
    }
}

#[async_trait]
impl Upload for ResumableUpload {
    async fn write(&mut self, content: &[u8]) -> Result<()> {
        self.pending.extend_from_slice(content);
        while self.pending.len() > PART_SIZE {
            if self.send_part("*").await? {
                return Err(failed(&self.key, "the upload has ended early"));
            }
        }
        Ok(())
    }

    async fn complete(mut self: Box<Self>) -> Result<()> {
        let total = (self.stored + self.pending.len()).to_string();
        while !self.send_part(&total).await? {}
        Ok(())
    }

    /// Google confirms this with the status 499.
    async fn abort(self: Box<Self>) -> Result<()> {
        unless(
            "499",
            if_exists(self.request(Method::DELETE, Bytes::new()).open().await),
        )
        .map(drop)
    }
}

pub(super) struct ObjectDownload {
    pub(super) key: String,
    pub(super) size: u64,
    pub(super) response: Response,
}

#[async_trait]
impl Download for ObjectDownload {
    fn size(&self) -> u64 {
        self.size
    }

    async fn next(&mut self) -> Result<Option<Bytes>> {
        self.response
            .chunk()
            .await
            .map_err(|error| Failure::from(error).into_error("storage.objects.get", &self.key))
    }
}
