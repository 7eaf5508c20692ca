//! The private bucket of a region. It has what DigitalOcean's objects have no room for.
//!
//! | key | content |
//! | --- | --- |
//! | `region.json` | [`RegionData`] |
//! | `cluster/NAME.json` | [`AnchorData`], the anchor of a cluster |
//! | `images/CLUSTER_ID/NAME` | the ID of an image of Talos, or nothing until that is known |
//! | `secrets/CLUSTER_ID.yaml` | the encrypted secrets of a cluster whose state does not have them |
//! | `user-data/CLUSTER_ID/NODE/DROPLET` | the user data of a Droplet, encrypted if the user has a key |
//! | `user-data/CLUSTER_ID/NODE/DROPLET.ID` | nothing: the key has the ID of that Droplet |
//!
//! A backup store has such a bucket too, with only its own anchor.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use clouds::shared_read::{SharedRead, SharedReads};
use clouds::tags::{self, Tags};
use clouds::{
    AnchorResource, AnchorTag, Bucket, Bytes, Error, OwnershipId, ResourceKind, Result, Scope,
    StoredObject, stored,
};
use futures_util::future::try_join_all;
use http::Method;
use s3_client::{S3Bucket, S3Client};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::naming;

const REGION: &str = "region.json";
pub(crate) const USER_DATA: &str = "user-data/";

/// The anchor of a cluster or backup store.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AnchorData {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) ownership_id: Option<String>,
    /// A value of [`tags::COMPLETION`].
    pub(crate) completion: String,
    pub(crate) protected: bool,
    /// The user's tags.
    pub(crate) tags: Tags,
    /// See [`clouds::AnchorTag::Note`].
    pub(crate) notes: Tags,
    pub(crate) integration: Option<Integration>,
    /// Only a backup store has it. A cluster belongs to the region of the bucket.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) place: Option<Place>,
    /// The file that this was read from, for [`stored::encode`].
    #[serde(skip)]
    pub(crate) original: Bytes,
}

/// Where a backup store is, and which region it serves.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Place {
    pub(crate) environment: String,
    pub(crate) region: String,
    pub(crate) provider_region: String,
}

/// What a cluster with `cloud_integration` records.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Integration {
    pub(crate) issuer: Option<String>,
    pub(crate) previous_issuer: Option<String>,
}

impl AnchorData {
    pub(crate) fn new(id: &str, name: &str, owner: &OwnershipId, tags: &Tags) -> Self {
        Self {
            id: id.to_owned(),
            name: name.to_owned(),
            ownership_id: Some(owner.0.clone()),
            completion: tags::UNFINISHED.to_owned(),
            protected: false,
            tags: tags.clone(),
            notes: Tags::from([tags::current_version()]),
            integration: None,
            place: None,
            original: Bytes::new(),
        }
    }

    fn to_file(&self) -> String {
        stored::encode(self, &self.original).to_string()
    }

    pub(crate) fn resource(&self, kind: ResourceKind, scope: &Scope) -> AnchorResource {
        let mut tags = self.tags.clone();
        tags.extend(self.notes.clone());
        tags.insert(tags::COMPLETION.to_owned(), self.completion.clone());
        if self.protected {
            tags.insert(tags::PROTECTED.to_owned(), true.to_string());
        }
        AnchorResource {
            kind,
            id: self.id.clone(),
            scope: scope.clone(),
            name: self.name.clone(),
            ownership_id: self.ownership_id.clone().map(OwnershipId),
            finished: self.completion == tags::FINISHED,
            network_id: None,
            cidr: None,
            tags,
        }
    }

    pub(crate) fn set(&mut self, tag: &AnchorTag) {
        match tag {
            AnchorTag::Owner(owner) => self.ownership_id = Some(owner.0.clone()),
            AnchorTag::Protected(protected) => self.protected = *protected,
            AnchorTag::Note {
                key,
                value: Some(value),
            } => drop(self.notes.insert((*key).to_owned(), value.clone())),
            AnchorTag::Note { key, value: None } => drop(self.notes.remove(*key)),
            AnchorTag::Finished => tags::FINISHED.clone_into(&mut self.completion),
            AnchorTag::Restoring(_) if self.completion == tags::FINISHED => {}
            AnchorTag::Restoring(true) => tags::RESTORING.clone_into(&mut self.completion),
            AnchorTag::Restoring(false) => tags::UNFINISHED.clone_into(&mut self.completion),
        }
    }
}

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RegionData {
    /// The user's tags.
    pub(crate) tags: Tags,
    /// The DNS records that the region may have created.
    pub(crate) dns: BTreeSet<DnsEntry>,
    /// The file that this was read from, for [`stored::encode`].
    #[serde(skip)]
    original: Bytes,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct DnsEntry {
    pub(crate) zone: String,
    /// `@` for the zone itself.
    pub(crate) name: String,
    pub(crate) address: String,
}

type Cache = Arc<SharedRead<Vec<AnchorData>>>;

/// The private buckets of all regions, by the ID of their VPC.
pub(crate) struct PrivateBuckets {
    spaces: S3Client,
    caches: SharedReads<Vec<AnchorData>>,
    pub(crate) user_data: SharedReads<Vec<StoredObject>>,
}

impl PrivateBuckets {
    pub(crate) fn new(spaces: S3Client) -> Self {
        Self {
            spaces,
            caches: SharedReads::default(),
            user_data: SharedReads::default(),
        }
    }

    pub(crate) fn bucket(&self, vpc: &str) -> S3Bucket {
        self.spaces.bucket(&naming::object(vpc))
    }

    /// Returns the bucket if the team has it. Fails if another team has it, so that a wrong key
    /// makes nothing look deleted.
    pub(crate) async fn existing_bucket(&self, vpc: &str) -> Result<Option<S3Bucket>> {
        let bucket = self.bucket(vpc);
        Ok(exists(&bucket).await?.then_some(bucket))
    }

    fn cache(&self, vpc: &str, kind: ResourceKind) -> Cache {
        self.caches.of(&format!("{vpc}/{}", tags::kind_name(kind)))
    }

    /// Lists the objects below [`USER_DATA`], for all clusters at once.
    pub(crate) async fn list_user_data(
        &self,
        vpc: &str,
        max_age: Duration,
    ) -> Result<Arc<Vec<StoredObject>>> {
        let bucket = self.bucket(vpc);
        let list = || async move {
            if exists(&bucket).await? {
                bucket.list(USER_DATA).await
            } else {
                Ok(Vec::new())
            }
        };
        self.user_data.of(vpc).get(max_age, list).await
    }

    pub(crate) async fn list(
        &self,
        vpc: &str,
        kind: ResourceKind,
        max_age: Duration,
    ) -> Result<Arc<Vec<AnchorData>>> {
        let bucket = self.bucket(vpc);
        let read_all = || async move {
            if !exists(&bucket).await? {
                return Ok(Vec::new());
            }
            let objects = bucket.list(&format!("{}/", tags::kind_name(kind))).await?;
            Ok(try_join_all(
                objects
                    .iter()
                    .map(|object| read::<AnchorData>(&bucket, &object.key)),
            )
            .await?
            .into_iter()
            .flatten()
            .map(|(data, original)| AnchorData { original, ..data })
            .collect())
        };
        self.cache(vpc, kind).get(max_age, read_all).await
    }

    /// Writes an anchor unless one with its name exists, so that concurrent applies agree on one.
    pub(crate) async fn create(
        &self,
        vpc: &str,
        kind: ResourceKind,
        data: &AnchorData,
    ) -> Result<()> {
        let bucket = self.bucket(vpc);
        let request = bucket
            .object("s3:PutObject", Method::PUT, &key(kind, data))
            .header("if-none-match", "*");
        let written = request.body(data.to_file().as_bytes()).send().await;
        self.cache(vpc, kind).invalidate();
        match written {
            Err(failure) if failure.status != Some(412) => Err(failure.into()),
            _ => Ok(()),
        }
    }

    pub(crate) async fn write(
        &self,
        vpc: &str,
        kind: ResourceKind,
        data: &AnchorData,
    ) -> Result<()> {
        let written = self
            .bucket(vpc)
            .put(&key(kind, data), data.to_file().as_bytes(), None)
            .await;
        self.cache(vpc, kind).invalidate();
        written
    }

    pub(crate) async fn delete(
        &self,
        vpc: &str,
        kind: ResourceKind,
        data: &AnchorData,
    ) -> Result<()> {
        let deleted = self.bucket(vpc).delete(&[key(kind, data)]).await;
        self.cache(vpc, kind).invalidate();
        deleted
    }

    /// Deletes a bucket whose anchors have one kind, if the team has it.
    pub(crate) async fn delete_bucket(&self, id: &str, kind: ResourceKind) -> Result<()> {
        let bucket = self.bucket(id);
        if bucket.is_own().await? {
            bucket.empty().await?;
            bucket.delete_bucket().await?;
        }
        self.cache(id, kind).invalidate();
        Ok(())
    }

    /// Returns `None` if the bucket is missing.
    pub(crate) async fn region(&self, vpc: &str) -> Result<Option<RegionData>> {
        let Some(bucket) = self.existing_bucket(vpc).await? else {
            return Ok(None);
        };
        let file = read::<RegionData>(&bucket, REGION).await?;
        let (data, original) = file.unwrap_or_default();
        Ok(Some(RegionData { original, ..data }))
    }

    pub(crate) async fn write_region(&self, vpc: &str, data: &RegionData) -> Result<()> {
        let file = stored::encode(data, &data.original).to_string();
        self.bucket(vpc).put(REGION, file.as_bytes(), None).await
    }
}

async fn exists(bucket: &S3Bucket) -> Result<bool> {
    if bucket.is_own().await? {
        return Ok(true);
    }
    match bucket.request("s3:HeadBucket", Method::HEAD).send().await {
        Err(failure) if failure.status == Some(404) => Ok(false),
        Err(failure) if failure.status != Some(403) => Err(failure.into()),
        // Another apply may have just created it.
        _ if bucket.is_own().await? => Ok(true),
        _ => Err(Error::Credentials {
            operation: "s3:HeadBucket",
            object: format!("bucket `{}`", bucket.name),
            message: "the team of the Spaces access key does not own it".to_owned(),
            remedy: "Use a key with full access, from the same team as the API token.",
        }),
    }
}

fn key(kind: ResourceKind, data: &AnchorData) -> String {
    format!("{}/{}.json", tags::kind_name(kind), data.name)
}

/// Returns the value in a file, and the file's content.
async fn read<T: DeserializeOwned>(bucket: &S3Bucket, key: &str) -> Result<Option<(T, Bytes)>> {
    bucket
        .get(key)
        .await?
        .map(|content| serde_json::from_slice::<T>(&content).map(|value| (value, content)))
        .transpose()
        .map_err(|error| Error::Failed {
            operation: "s3:GetObject",
            object: format!("`{key}` in bucket `{}`", bucket.name),
            message: format!(
                "it is not a file of this provider ({error}). Restore it, or move it out of the \
                 bucket"
            ),
        })
}
