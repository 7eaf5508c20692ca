//! The HMAC keys with which FoundationDB reaches Cloud Storage. They go from Google straight into
//! the secret store, so that no state has them (ADR 0020).

use inferadb_environment::{Home, Region};
use inferadb_terminal::error::Result;
use serde_json::json;

use super::Deployment;
use crate::progress::Step;
use crate::provider::{NewKey, Project};
use crate::secret_store::{Properties, SecretStore};

impl Deployment {
    /// Gives each region a key, if the home is Google Cloud. The account's root must be applied.
    pub(crate) async fn apply_backup_keys(&self) -> Result<()> {
        let needs_keys =
            self.environment.home() == Some(Home::Gcp) && self.environment.has_backups();
        let Some(id) = self.account_id().filter(|_| needs_keys) else {
            return Ok(());
        };
        let store = SecretStore::new(&self.provider, &self.fleet, self.name())?;
        for region in self.environment.regions() {
            let project = Project::new(&self.provider, id, &region.region);
            apply(&project, &store, region).await.map_err(|error| {
                error.context(format!("cannot give {} a key for its backups", region.name))
            })?;
        }
        Ok(())
    }
}

async fn apply(project: &Project, store: &SecretStore, region: &Region) -> Result<()> {
    // As in the module `gcp-account`, and in flux/components/fdb-backup-keys.
    let account = format!("fdb-backup-{}", region.name);
    let store_key = format!("bucket-{}-backup", region.name);
    let stored = store.get_for_update(&store_key).await?;
    let stored_id = stored.as_ref().and_then(|(value, _)| value.get("id"));
    let (used, unused): (Vec<String>, Vec<String>) = project
        .keys(&account)
        .await?
        .into_iter()
        .partition(|id| stored_id.is_some_and(|stored| stored.expose() == id));
    if !used.is_empty() {
        if !unused.is_empty() && is_delivered(store, &store_key).await? {
            for id in unused {
                project.delete_key(&id).await?;
                Step::done(&format!("Revoked the unused HMAC key {id}"));
            }
        }
        return Ok(());
    }
    let properties = properties(&project.create_key(&account).await?, region);
    if let Some((_, version)) = stored {
        store.put(&store_key, &properties, &version).await?;
    } else {
        store.create(&[(&store_key, properties)]).await?;
    }
    Step::done(&format!("Stored a new HMAC key in {store_key}"));
    Ok(())
}

async fn is_delivered(store: &SecretStore, key: &str) -> Result<bool> {
    let mut stored = store.list().await?.into_iter();
    Ok(stored.any(|it| it.key == key && it.is_delivered()))
}

/// `credentials` is the file that FoundationDB reads.
fn properties(key: &NewKey, region: &Region) -> Properties {
    let host = format!("@{}", Home::Gcp.bucket_host(&region.region));
    let file =
        json!({ "accounts": { host: { "api_key": key.id, "secret": key.secret.expose() } } });
    Properties::from([
        ("id".to_owned(), key.id.clone().into()),
        ("credentials".to_owned(), file.to_string().into()),
    ])
}
