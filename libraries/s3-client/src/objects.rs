//! Objects in a bucket. Large ones move in parts, each of which can be retried.

use bytes::Bytes;
use clouds::{Bucket, Download, Error, Result, StoredObject, Upload};
use clouds_macros::async_trait;
use http::{Method, Response};
use quick_xml::escape::escape;

use crate::bucket::S3Bucket;
use crate::failure::{Failure, if_exists};
use crate::responses::{NewUpload, ObjectList, UploadList};

/// All parts of an upload but the last need at least 5 MiB.
const PART_SIZE: usize = 8 << 20;

#[async_trait]
impl Bucket for S3Bucket {
    fn region(&self) -> &str {
        &self.client.region
    }

    fn needs_encryption_key(&self) -> bool {
        false
    }

    fn encryption_key(&self) -> Option<&str> {
        None
    }

    async fn put(&self, key: &str, content: &[u8], _: Option<&str>) -> Result<()> {
        self.object("s3:PutObject", Method::PUT, key)
            .body(content)
            .send()
            .await?;
        Ok(())
    }

    async fn upload(&self, key: &str, _: Option<&str>) -> Result<Box<dyn Upload>> {
        let request = self
            .object("s3:CreateMultipartUpload", Method::POST, key)
            .query("uploads", "");
        let upload: NewUpload = request.read("InitiateMultipartUploadResult").await?;
        Ok(Box::new(MultipartUpload {
            bucket: self.clone(),
            key: key.to_owned(),
            id: upload.upload_id,
            buffer: Vec::new(),
            parts: Vec::new(),
        }))
    }

    async fn abort_uploads(&self, prefix: &str) -> Result<()> {
        let request = self
            .request("s3:ListMultipartUploads", Method::GET)
            .query("uploads", "")
            .query("prefix", prefix);
        loop {
            let list: UploadList = request.read("ListMultipartUploadsResult").await?;
            let mut has_aborted = false;
            for upload in list.uploads {
                has_aborted |= abort(self, &upload.key, &upload.upload_id).await?;
            }
            if !has_aborted || !list.is_truncated {
                return Ok(());
            }
        }
    }

    async fn list(&self, prefix: &str) -> Result<Vec<StoredObject>> {
        let mut objects: Vec<StoredObject> = Vec::new();
        loop {
            let marker = objects.last().map_or("", |last| &last.key);
            let request = self
                .request("s3:ListObjects", Method::GET)
                .query("prefix", prefix)
                .query("marker", marker);
            let list: ObjectList = request.read("ListBucketResult").await?;
            let is_last = list.contents.is_empty() || !list.is_truncated;
            objects.extend(list.contents.into_iter().map(|entry| StoredObject {
                key: entry.key,
                size: entry.size,
            }));
            if is_last {
                return Ok(objects);
            }
        }
    }

    async fn delete(&self, keys: &[String]) -> Result<()> {
        self.delete_versions(
            &keys
                .iter()
                .map(|key| (key.clone(), None))
                .collect::<Vec<_>>(),
        )
        .await
    }

    async fn download(&self, key: &str) -> Result<Box<dyn Download>> {
        const OPERATION: &str = "s3:HeadObject";
        let object = format!("object `{key}`");
        let Some(head) = if_exists(self.object(OPERATION, Method::HEAD, key).send().await)? else {
            return Err(Error::NotFound {
                object,
                message: format!("bucket `{}` has no object with this key", self.name),
            });
        };
        let size = header(&head, "content-length").parse();
        let size = size.map_err(|_| {
            Failure::without_response(OPERATION, &object, "the response has no size".to_owned())
        })?;
        Ok(Box::new(RangeDownload {
            bucket: self.clone(),
            key: key.to_owned(),
            etag: header(&head, "etag").to_owned(),
            size,
            offset: 0,
        }))
    }
}

fn header<'r>(response: &'r Response<Bytes>, name: &str) -> &'r str {
    response
        .headers()
        .get(name)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default()
}

/// Returns whether the upload existed.
async fn abort(bucket: &S3Bucket, key: &str, id: &str) -> Result<bool> {
    Ok(if_exists(
        bucket
            .object("s3:AbortMultipartUpload", Method::DELETE, key)
            .query("uploadId", id)
            .send()
            .await,
    )?
    .is_some())
}

struct MultipartUpload {
    bucket: S3Bucket,
    key: String,
    id: String,
    buffer: Vec<u8>,
    /// The element `Part` for each uploaded part.
    parts: Vec<String>,
}

impl MultipartUpload {
    async fn flush(&mut self) -> Result<()> {
        let number = (self.parts.len() + 1).to_string();
        let request = self.bucket.object("s3:UploadPart", Method::PUT, &self.key);
        let response = request
            .query("uploadId", &self.id)
            .query("partNumber", &number)
            .body(&self.buffer)
            .send()
            .await?;
        self.parts.push(format!(
            "<Part><PartNumber>{number}</PartNumber><ETag>{}</ETag></Part>",
            escape(header(&response, "etag"))
        ));
        self.buffer.clear();
        Ok(())
    }
}

#[async_trait]
impl Upload for MultipartUpload {
    async fn write(&mut self, content: &[u8]) -> Result<()> {
        if self.buffer.len() >= PART_SIZE {
            self.flush().await?;
        }
        self.buffer.extend_from_slice(content);
        Ok(())
    }

    async fn complete(mut self: Box<Self>) -> Result<()> {
        self.flush().await?;
        let request = self
            .bucket
            .object("s3:CompleteMultipartUpload", Method::POST, &self.key)
            .query("uploadId", &self.id);
        request
            .xml("CompleteMultipartUpload", &self.parts.concat())
            .document("CompleteMultipartUploadResult")
            .await?;
        Ok(())
    }

    async fn abort(self: Box<Self>) -> Result<()> {
        abort(&self.bucket, &self.key, &self.id).await.map(drop)
    }
}

struct RangeDownload {
    bucket: S3Bucket,
    key: String,
    /// The version that is downloaded, so that the parts of two versions are not mixed. It is not
    /// sent as `If-Match`, which Spaces can misread (slatedb/slatedb#1818).
    etag: String,
    size: u64,
    offset: u64,
}

#[async_trait]
impl Download for RangeDownload {
    fn size(&self) -> u64 {
        self.size
    }

    async fn next(&mut self) -> Result<Option<Bytes>> {
        if self.offset >= self.size {
            return Ok(None);
        }
        let end = self.size.min(self.offset + PART_SIZE as u64);
        let request = self.bucket.object("s3:GetObject", Method::GET, &self.key);
        let response = request
            .header("range", &format!("bytes={}-{}", self.offset, end - 1))
            .send()
            .await?;
        if header(&response, "etag") != self.etag {
            let message = "it has changed during the download. Apply again".to_owned();
            return Err(Error::Failed {
                operation: "s3:GetObject",
                object: format!("object `{}`", self.key),
                message,
            });
        }
        self.offset = end;
        Ok(Some(response.into_body()))
    }
}
