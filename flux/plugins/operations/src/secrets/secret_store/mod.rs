//! The secrets of an environment, from which external-secrets copies them into the clusters. They
//! are in the home's own store (`cloud`), or in files that `sops` has encrypted (`git`).

pub(crate) mod age;
pub mod catalog;
mod cloud;
pub(crate) mod export;
pub(crate) mod export_marker;
mod git;
mod sops;
mod values;

use inferadb_environment::SecretCopies;
use inferadb_terminal::error::{Error, Result};

use crate::clients::inventory::Fleet;
use crate::clients::provider::Provider;
pub use cloud::CloudStore;
pub use git::GitStore;
pub use values::{Properties, StoredKey, VersionId};
pub(crate) use values::{app_metadata, app_of_key, key_of_app, manifest};

/// The store of an environment.
pub enum SecretStore {
    /// The store of the home's cloud.
    Cloud(CloudStore),
    /// SOPS files on the branch that the clusters sync.
    Git(GitStore),
}

impl SecretStore {
    /// Returns the store of an environment. One on Docker has none.
    pub fn new(provider: &Provider, fleet: &Fleet, environment: &str) -> Result<Self> {
        let clusters = fleet.environment(environment)?;
        match clusters.iter().find_map(|cluster| cluster.home) {
            Some(home) if home.facts().secret_copies == SecretCopies::Git => {
                Ok(Self::Git(GitStore::new(&fleet.root, environment)))
            }
            Some(home) => CloudStore::new(provider, fleet, environment, home).map(Self::Cloud),
            None => Err(Error::new(format!("`{environment}` has no secret store"))
                .next("Its cluster generates its own secrets.")),
        }
    }

    /// Returns where the store is written: a cloud region, or the repository.
    pub fn place(&self) -> &str {
        match self {
            Self::Cloud(store) => store.region(),
            Self::Git(_) => "Git",
        }
    }

    /// Returns the cloud regions with copies.
    pub fn replica_regions(&self) -> &[String] {
        match self {
            Self::Cloud(store) => store.replica_regions(),
            Self::Git(_) => &[],
        }
    }

    /// Returns the cloud's name of a key, or its file.
    pub fn name(&self, key: &str) -> String {
        match self {
            Self::Cloud(store) => store.name(key),
            Self::Git(store) => store.path(key),
        }
    }

    /// Returns all keys, sorted. In a cloud, a key that is only minutes old can be missing.
    pub async fn list(&self) -> Result<Vec<StoredKey>> {
        match self {
            Self::Cloud(store) => store.list().await,
            Self::Git(store) => store.list().await,
        }
    }

    /// Returns the keys from the first copy that answers. If that is a replica, also returns the
    /// error of the main copy.
    pub async fn list_any(&self) -> Result<(Vec<StoredKey>, Option<Error>)> {
        match self {
            Self::Cloud(store) => store.list_any().await,
            Self::Git(store) => Ok((store.list().await?, None)),
        }
    }

    /// Returns the value of a key, or `None` if it does not exist.
    pub async fn get(&self, key: &str) -> Result<Option<Properties>> {
        match self {
            Self::Cloud(store) => store.get(key).await,
            Self::Git(store) => Ok(store.get_for_update(key).await?.map(|(value, _)| value)),
        }
    }

    /// Creates the keys that do not exist, and returns their names.
    pub async fn create<'a>(&self, entries: &[(&'a str, Properties)]) -> Result<Vec<&'a str>> {
        let store = match self {
            Self::Cloud(store) => store,
            Self::Git(store) => return store.create(entries).await,
        };
        let mut created = Vec::new();
        for (key, properties) in entries {
            if store.create(key, properties).await? {
                created.push(*key);
            }
        }
        Ok(created)
    }

    /// Returns the value of a key, and the version that [`SecretStore::put`] replaces.
    pub async fn get_for_update(&self, key: &str) -> Result<Option<(Properties, VersionId)>> {
        match self {
            Self::Cloud(store) => store.get_for_update(key).await,
            Self::Git(store) => store.get_for_update(key).await,
        }
    }

    /// Replaces a version of a key. Fails if that is no longer the current one: `properties` could
    /// then have a value that somebody has just revoked.
    pub async fn put(
        &self,
        key: &str,
        properties: &Properties,
        replaces: &VersionId,
    ) -> Result<VersionId> {
        match self {
            Self::Cloud(store) => store.put(key, properties, replaces).await,
            Self::Git(store) => store.put(key, properties, None, replaces).await,
        }
    }

    /// Changes the properties of a key, which need not exist, and returns them all.
    pub(crate) async fn edit(
        &self,
        key: &str,
        edit: impl Fn(&mut Properties),
    ) -> Result<Properties> {
        let store = match self {
            Self::Cloud(store) => store,
            Self::Git(store) => return store.edit(key, edit).await,
        };
        let (before, version) = store.get_for_update(key).await?.unzip();
        let mut after = before.clone().unwrap_or_default();
        edit(&mut after);
        match version {
            Some(_) if before.as_ref() == Some(&after) => {}
            Some(version) => drop(store.put(key, &after, &version).await?),
            None if store.create(key, &after).await? => {}
            None => return Err(values::changed_meanwhile(&store.name(key))),
        }
        store.replicate(key).await?;
        Ok(after)
    }

    /// Makes sure that every region, or every recipient, can read these keys.
    pub async fn distribute(&self, keys: &[&str]) -> Result<()> {
        let store = match self {
            Self::Cloud(store) => store,
            Self::Git(store) => return store.update_recipients().await,
        };
        for key in keys {
            store.replicate(key).await?;
        }
        Ok(())
    }
}
