//! The keys for buckets, which the home issues, and which the store has as `bucket-REGION-USER`.

use inferadb_environment::Home;
use inferadb_terminal::error::Result;

use super::{digitalocean, gcp};
use crate::clients::provider::HomeRegion;
use crate::deployment::Deployment;
use crate::secrets::secret_store::{Properties, SecretStore, VersionId};

/// What can issue and revoke the keys behind one key of the store.
pub(crate) struct KeyIssuer<'a> {
    deployment: &'a Deployment,
    issuer: Issuer,
}

enum Issuer {
    Spaces(digitalocean::Key),
    Google(gcp::BackupAccount),
}

impl<'a> KeyIssuer<'a> {
    /// Returns `None` if the environment's file needs no such key.
    pub(crate) async fn find(deployment: &'a Deployment, store_key: &str) -> Result<Option<Self>> {
        let issuer = match deployment.environment.home() {
            None | Some(Home::Aws) => None,
            Some(Home::DigitalOcean) => {
                let mut keys = digitalocean::needed_keys(deployment).await?.into_iter();
                keys.find(|key| key.store_key == store_key)
                    .map(Issuer::Spaces)
            }
            Some(Home::Gcp) => {
                let mut accounts = gcp::BackupAccount::all(deployment).into_iter();
                accounts
                    .find(|account| account.store_key == store_key)
                    .map(Issuer::Google)
            }
        };
        Ok(issuer.map(|issuer| Self { deployment, issuer }))
    }

    /// Stores a new key in place of a version. Returns the stored value.
    pub(crate) async fn replace(
        &self,
        store: &SecretStore,
        version: &VersionId,
    ) -> Result<Properties> {
        let (store_key, new, properties) = match &self.issuer {
            Issuer::Spaces(key) => {
                let new = self.team().create_key(&key.name, &key.grants).await?;
                let properties = key.properties(&new);
                (&key.store_key, new, properties)
            }
            Issuer::Google(account) => {
                let new = account.project.create_key(&account.name).await?;
                let properties = account.properties(&new);
                (&account.store_key, new, properties)
            }
        };
        match store {
            // `apply` recognizes the current key by this note.
            SecretStore::Git(files) => {
                files
                    .put(store_key, &properties, Some(&new.id), version)
                    .await?
            }
            SecretStore::Cloud(_) => store.put(store_key, &properties, version).await?,
        };
        Ok(properties)
    }

    /// Returns the IDs of all keys that the home has issued, and not revoked.
    pub(crate) async fn issued(&self) -> Result<Vec<String>> {
        match &self.issuer {
            Issuer::Spaces(key) => {
                let keys = self.team().keys().await?.into_iter();
                Ok(keys
                    .filter(|other| other.name == key.name)
                    .map(|other| other.id)
                    .collect())
            }
            Issuer::Google(account) => account.project.keys(&account.name).await,
        }
    }

    pub(crate) async fn revoke(&self, id: &str) -> Result<()> {
        match &self.issuer {
            Issuer::Spaces(_) => self.team().delete_key(id).await,
            Issuer::Google(account) => account.project.delete_key(id).await,
        }
    }

    fn team(&self) -> HomeRegion<'a> {
        digitalocean::team(&self.deployment.provider, &self.deployment.environment)
    }
}
