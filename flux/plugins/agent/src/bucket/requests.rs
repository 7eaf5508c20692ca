//! Lists, downloads and uploads.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::BytesMut;
use http::header::CONTENT_LENGTH;
use http::{Method, StatusCode};
use http_body_util::StreamBody;
use hyper::body::Frame;
use md5::{Digest as _, Md5};
use reqwest::{Body, Certificate, Client, Request, Response};
use s3_signature::{AccessKey, Payload};
use serde::Deserialize;
use tokio::fs::File;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _};
use zeroize::Zeroizing;

use super::listing::{Listing, Original};
use super::url::BackupUrl;
use crate::context::Context;

const MAX_RETRIES: u32 = 3;
/// A transfer ends after this time without progress.
const MAX_STALL: Duration = Duration::from_mins(1);
/// The progress of an upload cannot be seen, so it gets the time for this rate.
const MIN_UPLOAD_BYTES_PER_SECOND: u64 = 100_000;
const CHUNK_BYTES: usize = 256 << 10;

/// An answer that a repetition would not change.
#[derive(Debug, thiserror::Error)]
#[error("the server answers with {0}")]
struct Refused(StatusCode);

/// The content of an object, in a file without a name. Nothing remains of it after a kill.
pub(crate) struct Download {
    pub(crate) file: File,
    size: u64,
    md5: String,
}

#[derive(Deserialize)]
struct CredentialsFile {
    accounts: BTreeMap<String, Account>,
}

#[derive(Deserialize)]
struct Account {
    api_key: String,
    secret: Zeroizing<String>,
    token: Option<Zeroizing<String>>,
}

pub(crate) struct Bucket<'a> {
    pub(crate) context: &'a Context,
    pub(crate) url: BackupUrl,
    http: Client,
    host: String,
    region: String,
}

impl<'a> Bucket<'a> {
    pub(crate) async fn open(context: &'a Context, url: &BackupUrl) -> Result<Self> {
        let mut builder = crate::http::builder().connect_timeout(Duration::from_secs(15));
        if let Some(path) = context.host.variable("FDB_TLS_CA_FILE") {
            let bundle = tokio::fs::read(&path).await;
            let bundle = bundle.with_context(|| format!("cannot read {path}"))?;
            builder = builder.tls_certs_only(Certificate::from_pem_bundle(&bundle)?);
        }
        let mut bucket = Self {
            context,
            url: url.clone(),
            http: builder.build()?,
            host: url.host.clone(),
            region: url.region.clone(),
        };
        // S3 names the region in every answer to HEAD, also in a redirect.
        let head = async || {
            bucket
                .send(bucket.request(&Method::HEAD, "", &[])?, 0)
                .await
        };
        let response = bucket.retry(&Method::HEAD, head).await?;
        if let Some(region) = response.headers().get("x-amz-bucket-region") {
            let region = region.to_str()?;
            let is_valid = |it: char| it.is_ascii_alphanumeric() || it == '-';
            ensure!(
                region.chars().all(is_valid),
                "the bucket has an invalid region"
            );
            bucket.host = url.host.replacen(&url.region, region, 1);
            region.clone_into(&mut bucket.region);
        }
        Ok(bucket)
    }

    /// Whether it is in another region than its URL says. FoundationDB then cannot read it.
    pub(crate) fn is_remote(&self) -> bool {
        self.region != self.url.region
    }

    /// Visits the first version of each object with a prefix, in no certain order.
    pub(crate) async fn visit(&self, prefix: &str, mut visit: impl FnMut(Original)) -> Result<()> {
        let mut listing = Listing::default();
        loop {
            let mut query = vec![("prefix", prefix.to_owned()), ("versions", String::new())];
            query.extend(listing.markers.iter().cloned());
            let page = self.get("", &query).await?;
            let has_more = listing.read(&page, &mut visit);
            let problem = || format!("cannot read the list of the bucket {}", self.url.bucket);
            if !has_more.with_context(problem)? {
                return Ok(());
            }
        }
    }

    /// Returns the objects with a prefix, by their keys. Only use it if they are few.
    pub(crate) async fn originals(&self, prefix: &str) -> Result<Vec<Original>> {
        let mut originals = Vec::new();
        self.visit(prefix, |it| originals.push(it)).await?;
        originals.sort_by(|a, b| a.key.cmp(&b.key));
        Ok(originals)
    }

    /// Returns the content of a small object. Bytes that are not UTF-8 are replaced.
    pub(crate) async fn text(&self, original: &Original) -> Result<String> {
        self.get(&original.key, original.version.as_slice()).await
    }

    pub(crate) async fn download(&self, original: &Original) -> Result<Download> {
        self.retry(&Method::GET, async || {
            let request = self.request(&Method::GET, &original.key, original.version.as_slice())?;
            let mut response = accepted(self.send(request, 0).await?)?;
            let mut file = File::from_std(tokio::task::spawn_blocking(tempfile::tempfile).await??);
            let (mut size, mut md5) = (0, Md5::new());
            while let Some(chunk) = tokio::time::timeout(MAX_STALL, response.chunk()).await?? {
                size += u64::try_from(chunk.len())?;
                md5.update(&chunk);
                file.write_all(&chunk).await?;
            }
            file.flush().await?;
            file.rewind().await?;
            ensure!(size == original.size, "the download is incomplete");
            let md5 = STANDARD.encode(md5.finalize());
            Ok(Download { file, size, md5 })
        })
        .await
        .with_context(|| format!("cannot read {}", original.key))
    }

    /// Without content, it creates an empty object.
    pub(crate) async fn upload(&self, key: &str, content: Option<&Download>) -> Result<()> {
        self.retry(&Method::PUT, async || {
            let mut request = self.request(&Method::PUT, key, &[])?;
            let (size, md5) = match content {
                Some(content) => {
                    *request.body_mut() = Some(body_of(&content.file).await?);
                    (content.size, content.md5.clone())
                }
                None => (0, STANDARD.encode(Md5::digest([]))),
            };
            request.headers_mut().insert(CONTENT_LENGTH, size.into());
            // Object Lock requires a checksum.
            request.headers_mut().insert("content-md5", md5.parse()?);
            accepted(self.send(request, size).await?).map(drop)
        })
        .await
        .with_context(|| format!("cannot write {key}"))
    }

    async fn get(&self, key: &str, query: &[(&str, String)]) -> Result<String> {
        self.retry(&Method::GET, async || {
            let request = self.request(&Method::GET, key, query)?;
            let mut response = accepted(self.send(request, 0).await?)?;
            let mut body = Vec::new();
            while let Some(chunk) = tokio::time::timeout(MAX_STALL, response.chunk()).await?? {
                body.extend_from_slice(&chunk);
            }
            Ok(String::from_utf8_lossy(&body).into_owned())
        })
        .await
    }

    async fn retry<T>(&self, method: &Method, attempt: impl AsyncFn() -> Result<T>) -> Result<T> {
        let mut retries = 0..MAX_RETRIES;
        loop {
            match (attempt().await, retries.next()) {
                (Err(error), Some(retry)) if !error.is::<Refused>() => {
                    let pause =
                        Duration::from_secs(1 << retry).mul_f64(rand::random_range(0.5..1.5));
                    self.context.host.sleep(pause).await;
                }
                (result, _) => {
                    let bucket = &self.url.bucket;
                    return result.with_context(|| {
                        format!("a {method} request to the bucket {bucket} has failed")
                    });
                }
            }
        }
    }

    fn request(&self, method: &Method, key: &str, query: &[(&str, String)]) -> Result<Request> {
        // A URL would resolve them, and so name another object.
        if key.split('/').any(|part| part == "." || part == "..") {
            bail!("the key {key} is no plain path");
        }
        let path = match key {
            "" => self.url.bucket.clone(),
            key => format!("{}/{key}", self.url.bucket),
        };
        let scheme = if self.url.is_secure() {
            "https"
        } else {
            "http"
        };
        let query = query.iter().map(|(name, value)| (*name, &**value));
        let url = s3_signature::url(&format!("{scheme}://{}", self.host), &path, query);
        Ok(Request::new(method.clone(), url.parse()?))
    }

    async fn send(&self, mut request: Request, size: u64) -> Result<Response> {
        self.sign(&mut request).await?;
        let limit = MAX_STALL + Duration::from_secs(size / MIN_UPLOAD_BYTES_PER_SECOND);
        let response = tokio::time::timeout(limit, self.http.execute(request)).await;
        let response = response.map_err(|_| anyhow!("no answer after {limit:?}"))??;
        let status = response.status();
        let is_temporary = status.is_server_error()
            || [StatusCode::REQUEST_TIMEOUT, StatusCode::TOO_MANY_REQUESTS].contains(&status);
        ensure!(!is_temporary, "the server answers with {status}");
        Ok(response)
    }

    async fn sign(&self, request: &mut Request) -> Result<()> {
        let key = self.access_key().await?;
        let (method, url) = (request.method().clone(), request.url().to_string());
        let headers = request.headers_mut();
        key.sign(
            (&method, &url),
            headers,
            Payload::Unsigned,
            SystemTime::now(),
        )
        .map_err(|error| anyhow!(error))
    }

    /// Reads the file for each request, because a sidecar renews it.
    async fn access_key(&self) -> Result<AccessKey> {
        let path = self.context.require("FDB_BLOB_CREDENTIALS")?;
        let text = tokio::fs::read(&path).await.map(Zeroizing::new);
        let text = text.with_context(|| format!("cannot read {path}"))?;
        // The parser's message could quote a secret.
        let file: CredentialsFile = serde_json::from_slice(&text)
            .map_err(|_| anyhow!("{path} has no valid credentials"))?;
        let name = self.url.account();
        let account = file.accounts.get(&name);
        let account = account.with_context(|| format!("there are no credentials for {name}"))?;
        Ok(AccessKey {
            id: account.api_key.clone(),
            secret: account.secret.clone(),
            token: account.token.clone().filter(|token| !token.is_empty()),
            region: self.region.clone(),
        })
    }
}

fn accepted(response: Response) -> Result<Response> {
    let status = response.status();
    ensure!(status.is_success(), Refused(status));
    Ok(response)
}

async fn body_of(file: &File) -> Result<Body> {
    let mut file = file.try_clone().await?;
    file.rewind().await?;
    let frames = futures_util::stream::try_unfold(file, async |mut file| {
        let mut chunk = BytesMut::with_capacity(CHUNK_BYTES);
        let length = file.read_buf(&mut chunk).await?;
        std::io::Result::Ok((length > 0).then(|| (Frame::data(chunk.freeze()), file)))
    });
    Ok(Body::wrap(StreamBody::new(frames)))
}
