//! Objects in S3 buckets of the user.

use aws_sdk_s3::Client;
use aws_sdk_s3::operation::get_object::GetObjectOutput;
use aws_sdk_s3::primitives::ByteStream;
use aws_sdk_s3::types::{
    ChecksumAlgorithm, CompletedMultipartUpload, CompletedPart, MultipartUpload,
    ServerSideEncryption,
};
use bytes::Bytes;
use clouds::{Bucket, Download, Error, Result, StoredObject, Upload};
use clouds_macros::async_trait;

use super::bucket::OTHER_REGION;
use super::bucket_content;
use super::call::Api;
use super::client::Aws;
use super::failure::Failure;
use super::inventory::pages;

/// Size of the parts of an upload. S3 accepts 5 MiB or more, and 10,000 parts.
const PART: usize = 8 << 20;

/// How often a download continues after an interruption.
const MAX_INTERRUPTIONS: u32 = 10;

/// Checksum of all uploads. An upload and its parts must name the same one. By default, the SDK
/// only names it for parts.
const CHECKSUM: ChecksumAlgorithm = ChecksumAlgorithm::Crc32;

/// A bucket, with a client for its region.
pub(crate) struct S3Bucket {
    aws: Aws,
    client: Client,
    name: String,
    region: String,
    encryption_key: Option<String>,
}

/// Finds a bucket and its region. `owner` defaults to the account of the credentials.
pub(crate) async fn find(aws: &Aws, name: &str, owner: Option<&str>) -> Result<S3Bucket> {
    let owner = match owner {
        Some(owner) => owner,
        None => &aws.identity().await?.account,
    };
    let object = format!("bucket `{name}`");
    let mut region = aws.region().to_owned();
    loop {
        let client = aws.clients().s3.get(&region, owner).await;
        let response = aws
            .call(Api::S3, "s3:GetEncryptionConfiguration", object.as_str())
            .send(|| client.get_bucket_encryption().bucket(name).send())
            .await;
        let rules = match response {
            Ok(response) => response
                .server_side_encryption_configuration
                .map(|configuration| configuration.rules),
            Err(failure) if failure.is(&["ServerSideEncryptionConfigurationNotFoundError"]) => None,
            Err(failure) if failure.is(&["NoSuchBucket"]) => {
                return Err(Error::NotFound {
                    object,
                    message: "S3 has no bucket with this name".to_owned(),
                });
            }
            // S3 does not say whether a permission is missing or another account owns the bucket.
            Err(failure) if failure.is(&["AccessDenied"]) => {
                let message = format!(
                    "{}\n\nS3 also denies it if the bucket does not belong to account `{owner}`. \
                     Check the name of the bucket. To use one of another account, set \
                     `aws.expected_bucket_owner`.",
                    failure.message
                );
                return Err(Error::Denied {
                    operation: "s3:GetEncryptionConfiguration",
                    object,
                    message,
                });
            }
            Err(failure) => {
                let other = match &failure.headers.bucket_region {
                    None if failure.is(OTHER_REGION) => find_region(aws, &client, name).await,
                    known => known.clone(),
                };
                match other {
                    // Follow only one redirect.
                    Some(other) if other != region && region == aws.region() => {
                        region = other;
                        continue;
                    }
                    _ => return Err(failure.into()),
                }
            }
        };
        let mut defaults = rules
            .iter()
            .flatten()
            .filter_map(|rule| rule.apply_server_side_encryption_by_default());
        let encryption_key = defaults.find_map(|default| default.kms_master_key_id.clone());
        // The S3 console also sets the ARN of `aws/s3`, which everybody in the account can use.
        let encryption_key = encryption_key.filter(|key| !key.contains("alias/aws/"));
        return Ok(S3Bucket {
            aws: aws.clone(),
            client,
            name: name.to_owned(),
            region,
            encryption_key,
        });
    }
}

/// Returns the region of a bucket. Only the response to `HeadBucket` always has it, even if it is
/// an error.
async fn find_region(aws: &Aws, client: &Client, name: &str) -> Option<String> {
    let call = aws.call(Api::S3, "s3:ListBucket", format!("bucket `{name}`"));
    match call.send(|| client.head_bucket().bucket(name).send()).await {
        Ok(response) => response.bucket_region,
        Err(failure) => failure.headers.bucket_region,
    }
}

impl S3Bucket {
    /// Describes an object for messages.
    fn describe(&self, key: &str) -> String {
        format!("`{key}` in bucket `{}`", self.name)
    }
}

#[async_trait]
impl Bucket for S3Bucket {
    fn region(&self) -> &str {
        &self.region
    }

    fn needs_encryption_key(&self) -> bool {
        true
    }

    fn encryption_key(&self) -> Option<&str> {
        self.encryption_key.as_deref()
    }

    async fn put(&self, key: &str, content: &[u8], encryption_key: Option<&str>) -> Result<()> {
        let content = Bytes::copy_from_slice(content);
        self.aws
            .call(Api::S3, "s3:PutObject", self.describe(key))
            .send(|| {
                let request = self
                    .client
                    .put_object()
                    .bucket(&self.name)
                    .key(key)
                    .body(ByteStream::from(content.clone()));
                let request = request.checksum_algorithm(CHECKSUM);
                request
                    .server_side_encryption(ServerSideEncryption::AwsKms)
                    .set_ssekms_key_id(encryption_key.map(str::to_owned))
                    .send()
            })
            .await?;
        Ok(())
    }

    async fn upload(&self, key: &str, encryption_key: Option<&str>) -> Result<Box<dyn Upload>> {
        let response = self
            .aws
            .call(Api::S3, "s3:PutObject", self.describe(key))
            .send(|| {
                let request = self
                    .client
                    .create_multipart_upload()
                    .bucket(&self.name)
                    .key(key)
                    .checksum_algorithm(CHECKSUM);
                request
                    .server_side_encryption(ServerSideEncryption::AwsKms)
                    .set_ssekms_key_id(encryption_key.map(str::to_owned))
                    .send()
            })
            .await?;
        Ok(Box::new(S3Upload {
            aws: self.aws.clone(),
            client: self.client.clone(),
            bucket: self.name.clone(),
            key: key.to_owned(),
            object: self.describe(key),
            id: response.upload_id.unwrap_or_default(),
            buffer: Vec::new(),
            parts: Vec::new(),
        }))
    }

    async fn abort_uploads(&self, prefix: &str) -> Result<()> {
        let response = self
            .aws
            .call(
                Api::S3,
                "s3:ListBucketMultipartUploads",
                format!("bucket `{}`", self.name),
            )
            .send(|| {
                self.client
                    .list_multipart_uploads()
                    .bucket(&self.name)
                    .prefix(prefix)
                    .send()
            })
            .await?;
        let uploads: Vec<MultipartUpload> = response.uploads.unwrap_or_default();
        for upload in uploads {
            let (Some(key), Some(id)) = (upload.key(), upload.upload_id()) else {
                continue;
            };
            if key.starts_with(prefix) {
                abort(&self.aws, &self.client, &self.name, key, id).await?;
            }
        }
        Ok(())
    }

    async fn list(&self, prefix: &str) -> Result<Vec<StoredObject>> {
        let objects = pages(
            &self.aws,
            Api::S3,
            "s3:ListBucket",
            "the objects",
            |token| {
                let request = self
                    .client
                    .list_objects_v2()
                    .bucket(&self.name)
                    .prefix(prefix);
                request.set_continuation_token(token).send()
            },
            |mut page| {
                (
                    page.contents.take().unwrap_or_default(),
                    page.next_continuation_token.take(),
                )
            },
        )
        .await?;
        let stored = |object: aws_sdk_s3::types::Object| {
            Some(StoredObject {
                size: u64::try_from(object.size.unwrap_or_default()).unwrap_or_default(),
                key: object.key?,
            })
        };
        Ok(objects.into_iter().filter_map(stored).collect())
    }

    async fn delete(&self, keys: &[String]) -> Result<()> {
        bucket_content::delete(&self.aws, &self.client, &self.name, keys).await
    }

    async fn download(&self, key: &str) -> Result<Box<dyn Download>> {
        let source = Source {
            aws: self.aws.clone(),
            client: self.client.clone(),
            bucket: self.name.clone(),
            key: key.to_owned(),
            object: self.describe(key),
        };
        let response = source.get(0, None).await;
        match response {
            Ok(response) => {
                let size =
                    u64::try_from(response.content_length.unwrap_or_default()).unwrap_or_default();
                let e_tag = response.e_tag;
                let body = response.body;
                Ok(Box::new(S3Download {
                    source,
                    size,
                    e_tag,
                    body,
                    position: 0,
                    interruptions: 0,
                }))
            }
            Err(failure) if failure.is(&["NoSuchKey"]) => Err(Error::NotFound {
                object: source.object,
                message: "the bucket has no object with this key".to_owned(),
            }),
            Err(failure) if failure.is(&["InvalidObjectState"]) => {
                let message = "the object is archived. Restore it with `aws s3api \
                               restore-object`, then try again";
                Err(Error::Failed {
                    operation: "s3:GetObject",
                    object: source.object,
                    message: message.to_owned(),
                })
            }
            Err(failure) => Err(failure.into()),
        }
    }
}

struct S3Upload {
    aws: Aws,
    client: Client,
    bucket: String,
    key: String,
    object: String,
    id: String,
    /// Content that is not uploaded yet: less than a part.
    buffer: Vec<u8>,
    parts: Vec<CompletedPart>,
}

impl S3Upload {
    async fn send(&mut self, part: Vec<u8>) -> Result<()> {
        let part = Bytes::from(part);
        let number = i32::try_from(self.parts.len() + 1).unwrap_or(i32::MAX);
        let response = self
            .aws
            .call(Api::S3, "s3:PutObject", self.object.as_str())
            .send(|| {
                let request = self
                    .client
                    .upload_part()
                    .bucket(&self.bucket)
                    .key(&self.key)
                    .upload_id(&self.id);
                request
                    .part_number(number)
                    .checksum_algorithm(CHECKSUM)
                    .body(ByteStream::from(part.clone()))
                    .send()
            })
            .await?;
        let completed = CompletedPart::builder()
            .part_number(number)
            .set_e_tag(response.e_tag);
        // Required for all parts if the upload has a checksum.
        self.parts.push(
            completed
                .set_checksum_crc32(response.checksum_crc32)
                .build(),
        );
        Ok(())
    }
}

#[async_trait]
impl Upload for S3Upload {
    async fn write(&mut self, content: &[u8]) -> Result<()> {
        self.buffer.extend_from_slice(content);
        while self.buffer.len() >= PART {
            let rest = self.buffer.split_off(PART);
            let part = std::mem::replace(&mut self.buffer, rest);
            self.send(part).await?;
        }
        Ok(())
    }

    async fn complete(mut self: Box<Self>) -> Result<()> {
        if !self.buffer.is_empty() {
            let rest = std::mem::take(&mut self.buffer);
            self.send(rest).await?;
        }
        let parts = CompletedMultipartUpload::builder()
            .set_parts(Some(std::mem::take(&mut self.parts)))
            .build();
        let response = self
            .aws
            .call(Api::S3, "s3:PutObject", self.object.as_str())
            .send(|| {
                let request = self
                    .client
                    .complete_multipart_upload()
                    .bucket(&self.bucket)
                    .key(&self.key)
                    .upload_id(&self.id);
                request.multipart_upload(parts.clone()).send()
            })
            .await;
        match response {
            Ok(_) => Ok(()),
            // The response to the first attempt was lost. Callers check the object.
            Err(failure) if failure.is(&["NoSuchUpload"]) => Ok(()),
            Err(failure) => Err(failure.into()),
        }
    }

    async fn abort(self: Box<Self>) -> Result<()> {
        abort(&self.aws, &self.client, &self.bucket, &self.key, &self.id).await
    }
}

async fn abort(aws: &Aws, client: &Client, bucket: &str, key: &str, id: &str) -> Result<()> {
    let result = aws
        .call(
            Api::S3,
            "s3:AbortMultipartUpload",
            format!("`{key}` in bucket `{bucket}`"),
        )
        .send(|| {
            client
                .abort_multipart_upload()
                .bucket(bucket)
                .key(key)
                .upload_id(id)
                .send()
        })
        .await;
    match result {
        Ok(_) => Ok(()),
        Err(failure) if failure.is(&["NoSuchUpload"]) => Ok(()),
        Err(failure) => Err(failure.into()),
    }
}

/// An object to download.
struct Source {
    aws: Aws,
    client: Client,
    bucket: String,
    key: String,
    object: String,
}

impl Source {
    /// Requests the content from a position on. Fails if the object no longer has this ETag.
    async fn get(
        &self,
        position: u64,
        e_tag: Option<&str>,
    ) -> std::result::Result<GetObjectOutput, Failure> {
        self.aws
            .call(Api::S3, "s3:GetObject", self.object.as_str())
            .send(|| {
                let request = self.client.get_object().bucket(&self.bucket).key(&self.key);
                let range = (position > 0).then(|| format!("bytes={position}-"));
                request
                    .set_range(range)
                    .set_if_match(e_tag.map(str::to_owned))
                    .send()
            })
            .await
    }
}

/// A download that continues after interruptions, because a restore cannot start again without new
/// nodes.
struct S3Download {
    source: Source,
    size: u64,
    e_tag: Option<String>,
    body: ByteStream,
    position: u64,
    interruptions: u32,
}

#[async_trait]
impl Download for S3Download {
    fn size(&self) -> u64 {
        self.size
    }

    async fn next(&mut self) -> Result<Option<Bytes>> {
        loop {
            let error = match self.body.next().await.transpose() {
                Ok(part) => {
                    self.position += part.as_ref().map_or(0, |part| part.len() as u64);
                    return Ok(part);
                }
                Err(error) => error,
            };
            self.interruptions += 1;
            if self.interruptions > MAX_INTERRUPTIONS || self.position >= self.size {
                return Err(Error::Failed {
                    operation: "s3:GetObject",
                    object: self.source.object.clone(),
                    message: format!("the download was interrupted: {error}. Try again"),
                });
            }
            tracing::warn!(%error, object = self.source.object, position = self.position, "continuing an interrupted download");
            self.body = self
                .source
                .get(self.position, self.e_tag.as_deref())
                .await?
                .body;
        }
    }
}
