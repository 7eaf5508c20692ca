//! Compares the Spaces keys with the secret store, and creates what is missing.

use std::collections::BTreeSet;

use clouds::BucketKey;
use inferadb_environment::Home;
use inferadb_terminal::error::Result;

use super::desired::{self, Key};
use crate::clients::provider::HomeRegion;
use crate::deployment::Deployment;
use crate::secrets::secret_store::GitStore;

#[derive(Default)]
pub(super) struct KeyPlan {
    pub(super) new: Vec<Key>,
    /// Keys that the store no longer has, or never got. None of them was replaced recently.
    pub(super) unused: Vec<BucketKey>,
}

impl KeyPlan {
    pub(super) async fn new(deployment: &Deployment) -> Result<Self> {
        let Deployment {
            environment,
            provider,
            ..
        } = deployment;
        let keys = needed_keys(deployment).await?;
        let mut plan = Self::default();
        if keys.is_empty() {
            return Ok(plan);
        }
        let store = GitStore::new(&deployment.fleet.root, deployment.name());
        let existing = desired::team(provider, environment).keys().await?;
        let mut recent = store.list().await?;
        recent.retain(|stored| !stored.is_delivered());
        for key in keys {
            let stored = store.note(&key.store_key).await?;
            let (used, unused): (Vec<&BucketKey>, Vec<&BucketKey>) = existing
                .iter()
                .filter(|other| other.name == key.name)
                .partition(|other| Some(&other.id) == stored.as_ref());
            if recent.iter().all(|stored| stored.key != key.store_key) {
                plan.unused.extend(unused.into_iter().cloned());
            }
            if used.iter().all(|used| used.grants != key.grants) {
                plan.new.push(key);
            }
        }
        Ok(plan)
    }

    /// For a run whose approved plan does not show them.
    pub(super) fn without_revocations(self) -> Self {
        Self {
            unused: Vec::new(),
            ..self
        }
    }

    pub(super) async fn apply(&self, deployment: &Deployment) -> Result<()> {
        let team = desired::team(&deployment.provider, &deployment.environment);
        for key in &self.unused {
            team.delete_key(&key.id).await?;
        }
        let mut entries = Vec::new();
        for key in &self.new {
            let new = team.create_key(&key.name, &key.grants).await?;
            entries.push((key.store_key.clone(), key.properties(&new), new.id));
        }
        if !entries.is_empty() {
            let store = GitStore::new(&deployment.fleet.root, deployment.name());
            store.overwrite(&entries).await?;
        }
        Ok(())
    }
}

/// Returns the keys that follow from the environment's file, and whose buckets exist.
pub(crate) async fn needed_keys(deployment: &Deployment) -> Result<Vec<Key>> {
    let (environment, provider) = (&deployment.environment, &deployment.provider);
    let regions = || environment.regions().iter();
    let mut buckets = Vec::new();
    let stores = regions().flat_map(|region| environment.copied_buckets(region));
    for place in stores.map(|it| it.region).collect::<BTreeSet<_>>() {
        let cloud = HomeRegion::new(provider, Home::DigitalOcean, &place);
        buckets.extend(cloud.buckets().await?);
    }
    let exists = |name: &str| buckets.iter().any(|it| it == name);
    let keys = regions().flat_map(|region| desired::keys(environment, region, &exists));
    Ok(keys.collect())
}
