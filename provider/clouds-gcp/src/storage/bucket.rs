//! Buckets and their objects.

use clouds::{Bucket, Download, Error, ObjectApi, Result, StoredObject, Upload};
use clouds_macros::async_trait;
use futures_util::future::try_join_all;
use http::Method;
use serde_json::{Value, json};

use super::transfer::{ObjectDownload, ResumableUpload};
use crate::client::Gcp;
use crate::failure::{EXISTS, if_exists, poll, unless};
use crate::rest::{Request, Rest, items, text};

const CONCURRENT_DELETIONS: usize = 32;

pub(crate) struct StorageBucket {
    rest: Rest,
    pub(crate) name: String,
    location: String,
}

impl StorageBucket {
    pub(crate) fn new(cloud: &Gcp, name: &str) -> Self {
        Self {
            rest: cloud.storage.clone(),
            name: name.to_owned(),
            location: cloud.region().to_owned(),
        }
    }

    /// Returns the settings that keep a bucket private.
    pub(crate) fn private_access() -> Value {
        json!({ "uniformBucketLevelAccess": { "enabled": true }, "publicAccessPrevention": "enforced" })
    }

    pub(crate) fn request(&self, operation: &'static str, method: Method) -> Request<'_> {
        self.rest
            .request(operation, method, "b")
            .segment(&self.name)
    }

    fn objects(&self, operation: &'static str, method: Method) -> Request<'_> {
        self.request(operation, method).segment("o")
    }

    /// Returns the settings of the bucket, if the project has it. Reading it by name would not tell
    /// a stranger's bucket from a missing permission.
    pub(crate) async fn find(&self, cloud: &Gcp) -> Result<Option<Value>> {
        let request = self
            .rest
            .request("storage.buckets.list", Method::GET, "b")
            .query("project", cloud.project());
        Ok(request
            .query("prefix", &self.name)
            .pages("items")
            .await?
            .into_iter()
            .find(|bucket| bucket["name"] == self.name))
    }

    /// Creates a private bucket, unless the project has it. `settings` is an object.
    pub(crate) async fn create(&self, cloud: &Gcp, mut settings: Value) -> Result<()> {
        settings["name"] = json!(self.name);
        if settings["location"].is_null() {
            settings["location"] = json!(self.location);
        }
        settings["iamConfiguration"] = Self::private_access();
        let request = self
            .rest
            .request("storage.buckets.create", Method::POST, "b")
            .query("project", cloud.project());
        let is_new = unless(EXISTS, request.json(&settings).send().await)?.is_some();
        let object = format!("bucket `{}`", self.name);
        let mut poll = poll();
        while self.find(cloud).await?.is_none() {
            if !is_new {
                return Err(Error::NotOwned {
                    object,
                    message: "another project has it. Choose another `name`".to_owned(),
                });
            }
            poll.pause_or_timeout(&object, "listed").await?;
        }
        Ok(())
    }

    /// Deletes the bucket if it exists. Unless `force` is set, it must be empty.
    pub(crate) async fn destroy(&self, force: bool) -> Result<()> {
        let object = format!("bucket `{}`", self.name);
        let all = self.objects("storage.objects.list", Method::GET);
        let mut request = all.clone();
        while let Some(page) = if_exists(request.query("versions", "true").send().await)? {
            for versions in items(&page["items"]).chunks(CONCURRENT_DELETIONS) {
                if !force {
                    let message = "it has objects or old versions. To delete them, apply \
                                   `force_destroy = true` first"
                        .to_owned();
                    return Err(Error::NotEmpty { object, message });
                }
                try_join_all(versions.iter().map(|version| self.delete_version(version))).await?;
            }
            let Some(token) = page["nextPageToken"].as_str() else {
                break;
            };
            request = all.clone().query("pageToken", token);
        }
        let deleted = unless(
            EXISTS,
            if_exists(
                self.request("storage.buckets.delete", Method::DELETE)
                    .send()
                    .await,
            ),
        )?;
        deleted.map(drop).ok_or_else(|| Error::NotEmpty {
            object,
            message: "stop what writes to it".to_owned(),
        })
    }

    async fn delete_version(&self, version: &Value) -> Result<()> {
        let request = self
            .objects("storage.objects.delete", Method::DELETE)
            .segment(&text(&version["name"]));
        if_exists(
            request
                .query("generation", &text(&version["generation"]))
                .send()
                .await,
        )
        .map(drop)
    }
}

#[async_trait]
impl ObjectApi for Gcp {
    async fn bucket(&self, name: &str, _owner: Option<&str>) -> Result<Box<dyn Bucket>> {
        let bucket = StorageBucket::new(self, name);
        let settings = bucket.find(self).await?.ok_or_else(|| Error::NotFound {
            object: format!("bucket `{name}`"),
            message: format!("project `{}` has no bucket with this name", self.project()),
        })?;
        Ok(Box::new(StorageBucket {
            location: text(&settings["location"]).to_lowercase(),
            ..bucket
        }))
    }
}

#[async_trait]
impl Bucket for StorageBucket {
    fn region(&self) -> &str {
        &self.location
    }

    /// A key would keep nobody out: Cloud Storage decrypts for everyone who may read an object.
    fn needs_encryption_key(&self) -> bool {
        false
    }

    fn encryption_key(&self) -> Option<&str> {
        None
    }

    async fn put(&self, key: &str, content: &[u8], _: Option<&str>) -> Result<()> {
        let mut upload = self.upload(key, None).await?;
        upload.write(content).await?;
        upload.complete().await
    }

    async fn upload(&self, key: &str, _: Option<&str>) -> Result<Box<dyn Upload>> {
        Ok(Box::new(
            ResumableUpload::start(&self.rest, &self.name, key).await?,
        ))
    }

    /// Incomplete resumable uploads cannot be listed, and expire after a week.
    async fn abort_uploads(&self, _: &str) -> Result<()> {
        Ok(())
    }

    async fn list(&self, prefix: &str) -> Result<Vec<StoredObject>> {
        let objects = self
            .objects("storage.objects.list", Method::GET)
            .query("prefix", prefix)
            .pages("items")
            .await?;
        let stored = |it: &Value| StoredObject {
            key: text(&it["name"]),
            size: text(&it["size"]).parse().unwrap_or_default(),
        };
        Ok(objects.iter().map(stored).collect())
    }

    async fn delete(&self, keys: &[String]) -> Result<()> {
        for key in keys {
            if_exists(
                self.objects("storage.objects.delete", Method::DELETE)
                    .segment(key)
                    .send()
                    .await,
            )?;
        }
        Ok(())
    }

    async fn download(&self, key: &str) -> Result<Box<dyn Download>> {
        let response = self
            .objects("storage.objects.get", Method::GET)
            .segment(key)
            .query("alt", "media")
            .open()
            .await?;
        Ok(Box::new(ObjectDownload {
            key: key.to_owned(),
            size: response.content_length().unwrap_or_default(),
            response,
        }))
    }
}
