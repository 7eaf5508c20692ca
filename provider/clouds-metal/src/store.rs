//! The directory or bucket with the inventory.
//!
//! | key | content |
//! | --- | --- |
//! | `regions/ENVIRONMENT/REGION.json` | the anchor of a region |
//! | `clusters/ENVIRONMENT/REGION/NAME.json` | the anchor of a cluster, and its machines |
//! | `secrets/ENVIRONMENT/REGION/NAME.yaml` | the secrets of a cluster |
//! | `kept-secrets/ENVIRONMENT/REGION/NAME/OWNERSHIP_ID.yaml` | the secrets of a destroyed cluster whose machines keep running |
//!
//! The part between the folder and the extension is the ID of the anchor.

use clouds::metal::MetalSettings;
use clouds::{Bucket, Error, Result, directory_bucket, stored};
use futures_util::future::try_join_all;
use s3_client::{S3Service, s3_bucket};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::Mutex;
use zeroize::Zeroizing;

const SCHEME: &str = "s3://";

/// A kind of JSON file.
pub(crate) trait Entry: Serialize + DeserializeOwned + Clone + PartialEq + Send {
    const FOLDER: &str;
}

pub(crate) struct Store {
    pub(crate) bucket: Box<dyn Bucket>,
    pub(crate) location: String,
    /// Held from the read to the write of a change. The lock of the state keeps other runs out.
    changing: Mutex<()>,
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Opens a directory, or `s3://BUCKET`.
pub(crate) async fn open_bucket(
    settings: &MetalSettings,
    location: &str,
) -> Result<Box<dyn Bucket>> {
    let Some(name) = location.strip_prefix(SCHEME) else {
        return directory_bucket::open(location).await;
    };
    if name.is_empty() || name.contains('/') {
        return Err(Error::Unsupported {
            feature: format!("bucket `{location}`"),
            message: "use `s3://BUCKET`, without a folder".to_owned(),
        });
    }
    let key = variable("INFERADB_S3_ACCESS_KEY_ID").zip(variable("INFERADB_S3_SECRET_ACCESS_KEY"));
    let (key_id, secret_key) = key.ok_or_else(|| Error::MissingCredentials {
        cloud: "S3",
        message: "set `INFERADB_S3_ACCESS_KEY_ID` and `INFERADB_S3_SECRET_ACCESS_KEY`".to_owned(),
    })?;
    let region = settings
        .s3_region
        .clone()
        .or_else(|| variable("INFERADB_S3_REGION"));
    let region = region.unwrap_or_else(|| "us-east-1".to_owned());
    let endpoint = settings
        .s3_endpoint
        .clone()
        .or_else(|| variable("INFERADB_S3_ENDPOINT"));
    let service = S3Service {
        endpoint: endpoint.unwrap_or_else(|| format!("https://s3.{region}.amazonaws.com")),
        region,
        key_id,
        secret_key: Zeroizing::new(secret_key),
    };
    s3_bucket(service, name).await
}

fn key<R: Entry>(id: &str) -> String {
    format!("{}/{id}.json", R::FOLDER)
}

impl Store {
    pub(crate) async fn open(settings: &MetalSettings) -> Result<Self> {
        let location = settings
            .inventory
            .clone()
            .or_else(|| variable("INFERADB_METAL_INVENTORY"));
        let location = location.ok_or_else(|| Error::Settings {
            setting: "inventory",
            message: "It is not set. Set it in the provider's block `metal`, or set the \
                      environment variable `INFERADB_METAL_INVENTORY`."
                .to_owned(),
        })?;
        Ok(Self {
            bucket: open_bucket(settings, &location).await?,
            location,
            changing: Mutex::default(),
        })
    }

    /// Returns the content of an object, or `None` if it does not exist.
    pub(crate) async fn get(&self, key: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
        let mut download = match self.bucket.download(key).await {
            Err(Error::NotFound { .. }) => return Ok(None),
            other => other?,
        };
        let mut content = Zeroizing::new(Vec::new());
        while let Some(part) = download.next().await? {
            content.extend_from_slice(&part);
        }
        Ok(Some(content))
    }

    pub(crate) async fn read<R: Entry>(&self, id: &str) -> Result<Option<R>> {
        let content = self.get(&key::<R>(id)).await?;
        content.map(|content| self.decode(id, &content)).transpose()
    }

    /// Returns all entries of a kind.
    pub(crate) async fn all<R: Entry>(&self) -> Result<Vec<R>> {
        let folder = format!("{}/", R::FOLDER);
        let objects = self.bucket.list(&folder).await?;
        let ids = objects
            .iter()
            .filter_map(|it| it.key.strip_circumfix(&folder, ".json"));
        let reads: Vec<_> = ids.map(|id| self.read(id)).collect();
        Ok(try_join_all(reads).await?.into_iter().flatten().collect())
    }

    /// Creates, changes or deletes an entry. Writes nothing if `change` fails or leaves it as it is.
    pub(crate) async fn change<R: Entry, T>(
        &self,
        id: &str,
        change: impl FnOnce(&mut Option<R>) -> Result<T>,
    ) -> Result<T> {
        let _guard = self.changing.lock().await;
        let original = self.get(&key::<R>(id)).await?;
        let before = original.as_ref().map(|content| self.decode(id, content));
        let before: Option<R> = before.transpose()?;
        let mut entry = before.clone();
        let result = change(&mut entry)?;
        match entry {
            _ if entry == before => {}
            None => self.bucket.delete(&[key::<R>(id)]).await?,
            Some(entry) => {
                let json = stored::encode(&entry, &original.unwrap_or_default());
                let content = format!("{json:#}").into_bytes();
                self.bucket.put(&key::<R>(id), &content, None).await?;
            }
        }
        Ok(result)
    }

    /// Changes an entry that must exist.
    pub(crate) async fn update<R: Entry, T>(
        &self,
        id: &str,
        change: impl FnOnce(&mut R) -> Result<T>,
    ) -> Result<T> {
        self.change(id, |entry: &mut Option<R>| {
            change(entry.as_mut().ok_or_else(|| Error::NotFound {
                object: self.describe::<R>(id),
                message: "somebody has deleted it. Plan again".to_owned(),
            })?)
        })
        .await
    }

    fn describe<R: Entry>(&self, id: &str) -> String {
        format!("`{}/{}`", self.location, key::<R>(id))
    }

    fn decode<R: Entry>(&self, id: &str, content: &[u8]) -> Result<R> {
        serde_json::from_slice(content).map_err(|error| Error::Failed {
            operation: "decoding",
            object: self.describe::<R>(id),
            message: format!(
                "it is not an entry of this provider ({error}). Restore it, or move it away"
            ),
        })
    }
}
