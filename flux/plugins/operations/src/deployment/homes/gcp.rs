//! The home on Google Cloud. The plugin creates the HMAC keys with which FoundationDB reaches Cloud
//! Storage. They go from Google straight into the secret store, so that no state has them.

use inferadb_environment::{Environment, Home, Region};
use inferadb_terminal::error::Result;
use serde_json::json;

use super::remainder::Remainder;
use crate::clients::provider::{NewKey, Project};
use crate::deployment::Deployment;
use crate::output::progress::Step;
use crate::secrets::secret_store::{Properties, SecretStore};

pub(super) async fn remainders(deployment: &Deployment) -> Result<Vec<Remainder>> {
    let prices = deployment.read(Environment::prices).await?;
    let prices = prices.of(Home::Gcp.cloud());
    let zone_price = prices.get("month", "hosted_zone")?;
    let kinds = [
        ("bucket", "google_storage_bucket", "name", 0.0),
        ("DNS zone", "google_dns_managed_zone", "name", zone_price),
        ("secret", "google_secret_manager_secret", "secret_id", 0.0),
        ("service account", "google_service_account", "email", 0.0),
        ("budget", "google_billing_budget", "display_name", 0.0),
    ];
    let mut remaining = Remainder::of_account(deployment, &kinds).await?;
    let price = prices.get("month", "secret")?;
    for stored in deployment.secret_store()?.list().await? {
        remaining.push(Remainder::new("secret", &stored.key, price));
    }
    Ok(remaining)
}

/// The service account with which a region's FoundationDB reaches its backups.
pub(super) struct BackupAccount {
    pub(super) project: Project,
    pub(super) name: String,
    pub(super) store_key: String,
    host: String,
}

impl BackupAccount {
    pub(super) fn all(deployment: &Deployment) -> Vec<Self> {
        let environment = &deployment.environment;
        let id = deployment.account_id();
        let Some(id) = id.filter(|_| environment.has_backups()) else {
            return Vec::new();
        };
        // The names are as in the module `gcp-account`, and in flux/common/fdb-backup-keys.
        let account = |region: &Region| Self {
            project: Project::new(&deployment.provider, id, &region.region),
            name: format!("fdb-backup-{}", region.name),
            store_key: format!("bucket-{}-backup", region.name),
            host: format!("@{}", Home::Gcp.bucket_host(&region.region)),
        };
        environment.regions().iter().map(account).collect()
    }

    /// `credentials` is the file that FoundationDB reads.
    pub(super) fn properties(&self, key: &NewKey) -> Properties {
        let account = json!({ "api_key": key.id, "secret": key.secret.expose() });
        let file = json!({ "accounts": { &self.host: account } });
        Properties::from([
            ("id".to_owned(), key.id.clone().into()),
            ("credentials".to_owned(), file.to_string().into()),
        ])
    }
}

/// Gives each region a key. The account's root must be applied.
pub(super) async fn apply_backup_keys(deployment: &Deployment) -> Result<()> {
    for account in BackupAccount::all(deployment) {
        let context = format!("cannot give {} a key for the backups", account.name);
        let applied = apply(&account, &deployment.secret_store()?).await;
        applied.map_err(|error| error.context(context))?;
    }
    Ok(())
}

async fn apply(account: &BackupAccount, store: &SecretStore) -> Result<()> {
    let (project, store_key) = (&account.project, account.store_key.as_str());
    let stored = store.get_for_update(store_key).await?;
    let stored_id = stored.as_ref().and_then(|(value, _)| value.get("id"));
    let (used, unused): (Vec<String>, Vec<String>) = project
        .keys(&account.name)
        .await?
        .into_iter()
        .partition(|id| stored_id.is_some_and(|stored| stored.expose() == id));
    if !used.is_empty() {
        if !unused.is_empty() && is_delivered(store, store_key).await? {
            for id in unused {
                project.delete_key(&id).await?;
                Step::done(&format!("Revoked the unused HMAC key {id}"));
            }
        }
        return Ok(());
    }
    let properties = account.properties(&project.create_key(&account.name).await?);
    if let Some((_, version)) = stored {
        store.put(store_key, &properties, &version).await?;
    } else {
        store.create(&[(store_key, properties)]).await?;
    }
    Step::done(&format!("Stored a new HMAC key in {store_key}"));
    Ok(())
}

async fn is_delivered(store: &SecretStore, key: &str) -> Result<bool> {
    let mut stored = store.list().await?.into_iter();
    Ok(stored.any(|it| it.key == key && it.is_delivered()))
}
