//! Creates, empties and deletes buckets.

use std::time::Duration;

use bytes::Bytes;
use clouds::poll::Poll;
use clouds::{Error, Result};
use http::Method;
use quick_xml::escape::escape;
use zeroize::Zeroizing;

use super::request::{Request, Spaces};
use super::responses::{BucketList, Lifecycle, LifecycleRule, VersionList};
use crate::requests::if_exists;

/// A bucket, which need not exist.
#[derive(Clone)]
pub(crate) struct Space {
    pub(super) spaces: Spaces,
    pub(crate) name: String,
}

impl Spaces {
    pub(crate) fn bucket(&self, name: &str) -> Space {
        Space {
            spaces: self.clone(),
            name: name.to_owned(),
        }
    }

    /// Lists the team's buckets in this region. Only this shows who owns one: a stranger's bucket
    /// can allow every request.
    pub(crate) async fn own_buckets(&self) -> Result<Vec<String>> {
        let list: BucketList = self
            .request("s3:ListBuckets", Method::GET, String::new())
            .read("ListAllMyBucketsResult")
            .await?;
        let buckets = list.buckets.entries.into_iter();
        Ok(buckets.map(|bucket| bucket.name).collect())
    }
}

impl Space {
    pub(crate) fn request(&self, operation: &'static str, method: Method) -> Request<'_> {
        self.spaces.request(operation, method, self.name.clone())
    }

    pub(crate) fn object(&self, operation: &'static str, method: Method, key: &str) -> Request<'_> {
        self.spaces
            .request(operation, method, format!("{}/{key}", self.name))
    }

    pub(crate) async fn is_own(&self) -> Result<bool> {
        Ok(self.spaces.own_buckets().await?.contains(&self.name))
    }

    /// Creates the bucket unless the team has it.
    pub(crate) async fn ensure(&self) -> Result<()> {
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
        Ok(lifecycle
            .map(|lifecycle| lifecycle.rules)
            .unwrap_or_default())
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

    pub(crate) async fn get(&self, key: &str) -> Result<Option<Bytes>> {
        Ok(
            if_exists(self.object("s3:GetObject", Method::GET, key).send().await)?
                .map(http::Response::into_body),
        )
    }

    /// Decrypts the content of an object, which need not be encrypted.
    pub(crate) fn decrypt(&self, key: &str, file: &[u8]) -> Result<Zeroizing<Vec<u8>>> {
        clouds::encryption::decrypt(file, &format!("`{key}` in bucket `{}`", self.name))
    }

    /// Returns key and version of the first objects and delete markers.
    pub(crate) async fn first_versions(&self) -> Result<Vec<(String, Option<String>)>> {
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

    pub(super) async fn delete_versions(&self, objects: &[(String, Option<String>)]) -> Result<()> {
        for batch in objects.chunks(1000) {
            let entry = |(key, version): &(String, Option<String>)| {
                let version = version
                    .as_ref()
                    .map(|id| format!("<VersionId>{}</VersionId>", escape(id)))
                    .unwrap_or_default();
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
    pub(crate) async fn empty(&self) -> Result<()> {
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
    pub(crate) async fn delete_bucket(&self) -> Result<()> {
        match if_exists(self.request("s3:DeleteBucket", Method::DELETE).send().await) {
            Err(failure) if failure.code == "BucketNotEmpty" => Err(self.not_empty()),
            deleted => Ok(deleted.map(drop)?),
        }
    }

    pub(crate) fn not_empty(&self) -> Error {
        let object = format!("bucket `{}`", self.name);
        Error::NotEmpty {
            message: format!("there are objects in {object}"),
            object,
        }
    }
}
