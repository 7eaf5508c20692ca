//! Creates, empties and deletes buckets.

use std::time::Duration;

use bytes::Bytes;
use clouds::poll::Poll;
use clouds::{Error, Result};
use http::Method;
use quick_xml::escape::escape;
use zeroize::Zeroizing;

use crate::failure::if_exists;
use crate::request::{Request, S3Client};
use crate::responses::{BucketList, Lifecycle, LifecycleRule, VersionList};

/// A bucket, which need not exist.
#[derive(Clone)]
pub struct S3Bucket {
    pub(crate) client: S3Client,
    /// The name of the bucket.
    pub name: String,
}

impl S3Client {
    /// Returns a bucket without asking whether it exists.
    pub fn bucket(&self, name: &str) -> S3Bucket {
        S3Bucket {
            client: self.clone(),
            name: name.to_owned(),
        }
    }

    /// Lists the team's buckets in this region. Only this shows who owns one: a stranger's bucket
    /// can allow every request.
    pub async fn own_buckets(&self) -> Result<Vec<String>> {
        let list: BucketList = self
            .request("s3:ListBuckets", Method::GET, String::new())
            .read("ListAllMyBucketsResult")
            .await?;
        let buckets = list.buckets.entries.into_iter();
        Ok(buckets.map(|bucket| bucket.name).collect())
    }
}

impl S3Bucket {
    /// Starts a request for the bucket itself.
    pub fn request(&self, operation: &'static str, method: Method) -> Request<'_> {
        self.client.request(operation, method, self.name.clone())
    }

    /// Starts a request for an object.
    pub fn object(&self, operation: &'static str, method: Method, key: &str) -> Request<'_> {
        self.client
            .request(operation, method, format!("{}/{key}", self.name))
    }

    /// Returns whether the owner of the key owns the bucket.
    pub async fn is_own(&self) -> Result<bool> {
        Ok(self.client.own_buckets().await?.contains(&self.name))
    }

    /// Creates the bucket unless the team has it.
    pub async fn ensure(&self) -> Result<()> {
        if self.is_own().await? {
            return Ok(());
        }
        let object = format!("bucket `{}`", self.name);
        // A name that is taken may still be the team's own, if the request was repeated.
        let is_taken = match self
            .request("s3:CreateBucket", Method::PUT)
            .header("x-amz-acl", "private")
            .send()
            .await
        {
            Err(failure) if failure.code.starts_with("BucketAlready") => true,
            created => created.map(|_| false)?,
        };
        let mut poll = Poll::new(
            Duration::from_secs(if is_taken { 3 } else { 300 }),
            Duration::from_secs(5),
        );
        while !self.is_own().await? {
            match poll.pause_or_timeout(&object, "listed").await {
                Err(_) if is_taken => {
                    let message =
                        "another team or region has this name. Choose another one".to_owned();
                    return Err(Error::NotOwned { object, message });
                }
                paused => paused?,
            }
        }
        Ok(())
    }

    pub(crate) async fn lifecycle_rules(&self) -> Result<Vec<LifecycleRule>> {
        let request = self
            .request("s3:GetBucketLifecycleConfiguration", Method::GET)
            .query("lifecycle", "");
        let lifecycle: Option<Lifecycle> = if_exists(request.read("LifecycleConfiguration").await)?;
        Ok(lifecycle.map_or_default(|lifecycle| lifecycle.rules))
    }

    pub(crate) async fn delete_lifecycle_rules(&self) -> Result<()> {
        if !self.lifecycle_rules().await?.is_empty() {
            self.request("s3:DeleteBucketLifecycle", Method::DELETE)
                .query("lifecycle", "")
                .send()
                .await?;
        }
        Ok(())
    }

    /// Returns the content of a small object, or `None` if it does not exist.
    pub async fn get(&self, key: &str) -> Result<Option<Bytes>> {
        Ok(
            if_exists(self.object("s3:GetObject", Method::GET, key).send().await)?
                .map(http::Response::into_body),
        )
    }

    /// Decrypts the content of an object, which need not be encrypted.
    pub fn decrypt(&self, key: &str, file: &[u8]) -> Result<Zeroizing<Vec<u8>>> {
        clouds::encryption::decrypt(file, &format!("`{key}` in bucket `{}`", self.name))
    }

    /// Returns key and version of the first objects and delete markers.
    pub async fn first_versions(&self) -> Result<Vec<(String, Option<String>)>> {
        let list: VersionList = self
            .request("s3:ListObjectVersions", Method::GET)
            .query("versions", "")
            .read("ListVersionsResult")
            .await?;
        Ok(list
            .versions()
            .map(|version| (version.key, Some(version.version_id)))
            .collect())
    }

    pub(crate) async fn delete_versions(&self, objects: &[(String, Option<String>)]) -> Result<()> {
        for batch in objects.chunks(1000) {
            let entry = |(key, version): &(String, Option<String>)| {
                let version = version
                    .as_ref()
                    .map_or_default(|id| format!("<VersionId>{}</VersionId>", escape(id)));
                format!("<Object><Key>{}</Key>{version}</Object>", escape(key))
            };
            let content = format!(
                "<Quiet>true</Quiet>{}",
                batch.iter().map(entry).collect::<String>()
            );
            self.request("s3:DeleteObjects", Method::POST)
                .query("delete", "")
                .xml("Delete", &content)
                .document("DeleteResult")
                .await?;
        }
        Ok(())
    }

    /// Deletes all objects with all their versions.
    pub async fn empty(&self) -> Result<()> {
        let mut deleted = Vec::new();
        loop {
            let versions = self.first_versions().await?;
            // If objects stay, the deletion of the bucket reports it.
            if versions.is_empty() || versions == deleted {
                return Ok(());
            }
            self.delete_versions(&versions).await?;
            deleted = versions;
        }
    }

    /// Deletes the bucket, which must be empty.
    pub async fn delete_bucket(&self) -> Result<()> {
        match if_exists(self.request("s3:DeleteBucket", Method::DELETE).send().await) {
            Err(failure) if failure.code == "BucketNotEmpty" => Err(self.not_empty()),
            deleted => Ok(deleted.map(drop)?),
        }
    }

    /// Returns the error for a bucket that cannot be deleted because of its objects.
    pub fn not_empty(&self) -> Error {
        let object = format!("bucket `{}`", self.name);
        Error::NotEmpty {
            message: format!("there are objects in {object}"),
            object,
        }
    }
}
