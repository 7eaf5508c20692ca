//! The Secrets of `bucket_key`, for a cloud whose pods cannot assume a role.
//!
//! The secret part of a key exists only in the cluster. If the Secret is lost, or the key's rights
//! must change, an apply creates another key. The backup store's destroy revokes all of them.

use std::collections::BTreeSet;
use std::sync::Arc;

use clouds::{Cloud, Grants, HomeApi};
use generated_keys::Values;
use serde_json::{Value as Json, json};
use tf_provider::{Diagnostic, path};
use time::OffsetDateTime;
use zeroize::Zeroizing;

use super::cluster::Cluster;
use super::model::{BucketKey, FluxModel};
use super::object::Id;
use super::secrets;
use crate::backup::keys;
use crate::diagnostics::{apply_error, read_error};
use crate::ids::MemberId;
use crate::ownership;
use crate::provider_data::ProviderData;
use crate::values::string_set;

/// How long pods may need until they have replaced a key. Its successor is this old before an
/// apply revokes it.
const DELIVERY_SECONDS: i64 = 3600;

/// A block `bucket_key`, and what exists of it.
pub(super) struct Key {
    secret: Id,
    bucket: String,
    cloud: Arc<dyn Cloud>,
    /// The backup stores that exist. A key cannot name another.
    stores: Vec<(MemberId, Arc<dyn Cloud>)>,
    /// Whether the Secret has a valid key with the right grants.
    is_current: bool,
    /// The keys that no pod uses any longer.
    unused: Vec<String>,
}

impl Key {
    pub(super) async fn observe_all(
        provider: &ProviderData,
        cluster: &Cluster,
        model: &FluxModel,
    ) -> Result<Vec<Self>, Diagnostic> {
        let blocks = model.bucket_key.known().into_iter().flatten();
        let all = blocks.map(|block| Self::observe(provider, cluster, block));
        futures_util::future::try_join_all(all).await
    }

    async fn observe(
        provider: &ProviderData,
        cluster: &Cluster,
        block: &BucketKey,
    ) -> Result<Self, Diagnostic> {
        let parse =
            |id: &str| MemberId::parse(id).map_err(|error| Diagnostic::error(error.to_string()));
        let own = parse(block.backup_id.require("backup_id")?)?;
        let summary = format!("Cannot read the keys of backup store `{own}`");
        let failed = |error| read_error(&summary, &error);
        let mut ids = string_set(&block.readable_backup_ids).unwrap_or_default();
        ids.insert(own.to_string());
        let mut stores = Vec::new();
        for id in ids {
            let id = parse(&id)?;
            let cloud = provider.connection(&id.region.cloud_region).await?.cloud;
            let anchor = ownership::backup(&*cloud, &id.name).await.map_err(failed)?;
            stores.extend(anchor.map(|_| (id, cloud)));
        }
        let mut key = Self {
            secret: secrets::id(block.secret.require("secret")?),
            cloud: provider.connection(&own.region.cloud_region).await?.cloud,
            bucket: own.name,
            stores,
            is_current: false,
            unused: Vec::new(),
        };
        let existing = keys::list(key.api()?, &key.bucket).await.map_err(failed)?;
        let secret = secrets::read(cluster, &key.secret).await?;
        let values = secret.values();
        let is_used = |id: &String| values.get("id").is_some_and(|used| **used == *id);
        let grants = key.grants();
        key.is_current =
            (existing.iter()).any(|other| is_used(&other.id) && other.grants == grants);
        let delivered = OffsetDateTime::now_utc().unix_timestamp() - DELIVERY_SECONDS;
        if key.is_current && secret.created().is_some_and(|created| created < delivered) {
            let ids = existing.into_iter().map(|other| other.id);
            key.unused = ids.filter(|id| !is_used(id)).collect();
        }
        Ok(key)
    }

    fn api(&self) -> Result<&dyn HomeApi, Diagnostic> {
        (self.cloud.home())
            .ok_or_else(|| Diagnostic::error("The cloud has no keys for buckets").bug())
    }

    fn grants(&self) -> Grants {
        let grant = |(id, _): &(MemberId, _)| {
            let permission = if id.name == self.bucket {
                "readwrite"
            } else {
                "read"
            };
            (id.name.clone(), permission.to_owned())
        };
        self.stores.iter().map(grant).collect()
    }

    pub(super) fn drift(&self) -> Option<String> {
        let secret = &self.secret;
        if self.is_current {
            (!self.unused.is_empty())
                .then(|| format!("An earlier key of the {secret} is still valid."))
        } else {
            Some(format!("The {secret} has no valid key for its buckets."))
        }
    }

    pub(super) async fn write(&self, cluster: &Cluster) -> Result<(), Diagnostic> {
        let summary = format!("Cannot give the {} a key", self.secret);
        let failed = |error| apply_error(&summary, &error);
        for id in &self.unused {
            self.api()?.delete_bucket_key(id).await.map_err(failed)?;
        }
        if self.is_current {
            return Ok(());
        }
        let grants = self.grants();
        if !grants.contains_key(&self.bucket) {
            let problem = format!("The backup store `{}` does not exist.", self.bucket);
            let error = Diagnostic::error(&summary).at(path!("bucket_key"));
            return Err(error.detail(problem + " Use the `id` of an `inferadb_fdb_backup`."));
        }
        let mut hosts = BTreeSet::new();
        for (id, cloud) in &self.stores {
            let store = cloud.read_backup(&id.name).await.map_err(failed)?;
            hosts.extend(store.map(|store| store.host));
        }
        let name = keys::name(&self.bucket);
        let created = self.api()?.create_bucket_key(&name, &grants).await;
        let (id, secret) = created.map_err(failed)?;
        let account = json!({ "api_key": id, "secret": *secret });
        let accounts = (hosts.iter()).map(|host| (format!("@{host}"), account.clone()));
        let credentials = json!({ "accounts": accounts.collect::<Json>() });
        let values = Values::from([
            ("id".to_owned(), Zeroizing::new(id)),
            ("secret".to_owned(), secret),
            ("credentials".to_owned(), credentials.to_string().into()),
        ]);
        let now = OffsetDateTime::now_utc().unix_timestamp();
        secrets::write_keys(cluster, &self.secret, &values, Some(now)).await
    }
}
