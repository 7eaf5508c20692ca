//! The secret store of the home's cloud, through the provider's binary.

use std::time::Duration;

use clouds::CloudRegion;
use inferadb_environment::{Home, SecretCopies, Settings};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use provider_requests::secrets::{
    CreateSecret, GetSecret, GetVersion, ListSecrets, PromoteSecret, PutSecret, ReplicateSecret,
};
use provider_requests::{Request, SecretText};
use time::OffsetDateTime;
use tokio::time::Instant;

use super::values::{Properties, StoredKey, VersionId, changed_meanwhile, expose};
use crate::clients::inventory::{Cluster, Fleet};
use crate::clients::provider::{Provider, location};
use crate::output::duration::before;
use crate::output::secret::Secret;

/// The provider would keep trying a region that is down for minutes.
const REGION_TIMEOUT: Duration = Duration::from_secs(30);

/// The store of an environment. It is written in the first of `state_regions`, and the cloud
/// copies it to the home's regions of the clusters.
pub struct CloudStore {
    provider: Provider,
    home: Home,
    prefix: String,
    region: String,
    replica_regions: Vec<String>,
    /// The regions that use the secrets, also where the cloud needs no replicas.
    all_regions: Vec<String>,
    /// The regions that may still have the originals of the secrets.
    lost_regions: Vec<String>,
}

impl CloudStore {
    pub(crate) fn new(
        provider: &Provider,
        fleet: &Fleet,
        environment: &str,
        home: Home,
    ) -> Result<Self> {
        let clusters: Vec<&Cluster> = fleet.environment(environment)?;
        let first = clusters.first();
        let region = first.and_then(|cluster| cluster.secrets_region.clone());
        let region = region.ok_or_else(|| {
            Error::new(format!(
                "the settings of {environment} do not say where its secrets are"
            ))
            .next(format!(
                "Run `flux inferadb init {environment}` to restore them."
            ))
        })?;
        let mut all_regions: Vec<String> = clusters
            .iter()
            .filter_map(|cluster| cluster.home_region.clone())
            .chain([region.clone()])
            .collect();
        all_regions.sort();
        all_regions.dedup();
        let mut replica_regions = all_regions.clone();
        replica_regions.retain(|other| *other != region);
        if home.facts().secret_copies != SecretCopies::Replicas {
            replica_regions.clear();
        }
        Ok(Self {
            provider: provider.in_project(first.and_then(|cluster| cluster.gcp_project.as_deref())),
            home,
            prefix: home.secret_prefix(environment),
            region,
            replica_regions,
            all_regions,
            lost_regions: Vec::new(),
        })
    }

    /// Follows `state_regions` and `lost_regions`. Each region that can become the first one needs
    /// copies, also if no cluster runs there.
    pub(crate) fn follow(&mut self, settings: &Settings) {
        let lost_regions = &settings.lost_regions;
        if let Some(first) = settings
            .first_state_region()
            .filter(|_| settings.is_lost(&self.region))
        {
            first.clone_into(&mut self.region);
        }
        if self.home.facts().secret_copies == SecretCopies::Replicas {
            self.replica_regions
                .extend_from_slice(&settings.state_regions);
            self.replica_regions.sort();
            self.replica_regions.dedup();
        }
        self.replica_regions
            .retain(|region| *region != self.region && !lost_regions.contains(region));
        self.lost_regions.clone_from(lost_regions);
    }

    /// Returns the cloud region in which the store is written.
    pub fn region(&self) -> &str {
        &self.region
    }

    /// Returns the cloud regions with copies.
    pub fn replica_regions(&self) -> &[String] {
        &self.replica_regions
    }

    /// Returns the cloud's name of a key.
    pub fn name(&self, key: &str) -> String {
        format!("{}{}", self.prefix, key.replace('/', self.separator()))
    }

    /// Returns what the cloud has for the slashes in the key of an app's secret.
    fn separator(&self) -> &'static str {
        if matches!(self.home, Home::Gcp) {
            "_"
        } else {
            "/"
        }
    }

    async fn ask<R: Request<Target = CloudRegion>>(&self, request: R) -> Result<R::Answer> {
        let target = location(self.home.cloud(), &self.region);
        self.provider.ask(target, request).await
    }

    /// Returns all keys, sorted. A key that is only minutes old can be missing.
    pub async fn list(&self) -> Result<Vec<StoredKey>> {
        self.list_in(&self.region).await
    }

    /// Returns the keys from the first region that answers. If that is a replica, also returns the
    /// error of the main region.
    pub async fn list_any(&self) -> Result<(Vec<StoredKey>, Option<Error>)> {
        let list = |region| before(Instant::now() + REGION_TIMEOUT, self.list_in(region));
        let failure = match list(&self.region).await {
            Ok(keys) => return Ok((keys, None)),
            Err(error) => error,
        };
        for region in &self.replica_regions {
            if let Ok(keys) = list(region).await {
                let context = format!(
                    "these are the copies in {region}, because {} fails",
                    self.region
                );
                return Ok((keys, Some(failure.context(context))));
            }
        }
        Err(failure)
    }

    async fn list_in(&self, region: &str) -> Result<Vec<StoredKey>> {
        let target = location(self.home.cloud(), region);
        let prefix = self.prefix.clone();
        let secrets = self.provider.ask(target, ListSecrets { prefix }).await?;
        let keys = secrets.into_iter().filter_map(|secret| {
            let name = secret.name.strip_prefix(&self.prefix)?;
            let is_of_app = name.starts_with(&format!("apps{}", self.separator()));
            Some(StoredKey {
                key: name.replacen(self.separator(), "/", if is_of_app { 2 } else { 0 }),
                changed: secret
                    .changed
                    .map(|time| OffsetDateTime::from(time).truncate_to_second()),
            })
        });
        Ok(keys.collect())
    }

    /// Returns the value of a key, or `None` if it does not exist.
    pub async fn get(&self, key: &str) -> Result<Option<Properties>> {
        let name = self.name(key);
        let Some(value) = self.ask(GetSecret { name }).await? else {
            return Ok(None);
        };
        // The parser's message would quote the value.
        serde_json::from_str(value.expose()).map(Some).map_err(|_| {
            Error::new(format!(
                "the secret `{}` is not a JSON object of strings",
                self.name(key)
            ))
            .next(format!(
                "Store it with the properties that {PAGES}/flux/README.md lists."
            ))
        })
    }

    /// Creates a key. Returns `false`, and changes nothing, if it exists.
    pub async fn create(&self, key: &str, properties: &Properties) -> Result<bool> {
        let request = CreateSecret {
            name: self.name(key),
            regions: self.all_regions.clone(),
            value: encode(properties)?,
        };
        self.ask(request).await
    }

    /// Returns the value of a key, and the version that [`CloudStore::put`] replaces.
    pub async fn get_for_update(&self, key: &str) -> Result<Option<(Properties, VersionId)>> {
        // The version is read first, so that a change between the two reads makes `put` fail.
        let name = self.name(key);
        let id = self.ask(GetVersion { name }).await?;
        Ok(self.get(key).await?.zip(id.map(VersionId)))
    }

    /// Replaces a version of a key. Fails if that is no longer the current one: `properties` could
    /// then have a value that somebody has just revoked.
    pub async fn put(
        &self,
        key: &str,
        properties: &Properties,
        replaces: &VersionId,
    ) -> Result<VersionId> {
        let request = PutSecret {
            name: self.name(key),
            value: encode(properties)?,
            replaces: replaces.0.clone(),
        };
        let id = self.ask(request).await?.map(VersionId);
        id.ok_or_else(|| changed_meanwhile(&self.name(key)))
    }

    /// Makes sure that every region of the environment has a copy of a key.
    pub async fn replicate(&self, key: &str) -> Result<()> {
        // AWS refuses to write, and also to overwrite, the replica of a lost secret.
        let has_lost = !self.lost_regions.is_empty();
        let regions = [&self.region].into_iter().chain(&self.replica_regions);
        for region in regions.filter(|_| has_lost) {
            let request = PromoteSecret {
                name: self.name(key),
                lost_regions: self.lost_regions.clone(),
            };
            let target = location(self.home.cloud(), region);
            self.provider.ask(target, request).await?;
        }
        if self.replica_regions.is_empty() {
            return Ok(());
        }
        let request = ReplicateSecret {
            name: self.name(key),
            regions: self.replica_regions.clone(),
            replaces: has_lost,
        };
        self.ask(request).await
    }
}

/// Also keeps the value out of the log, in case the cloud quotes it.
fn encode(properties: &Properties) -> Result<SecretText> {
    serde_json::to_string(&expose(properties))
        .map(|text| Secret::from(text).conceal().expose().to_owned().into())
        .map_err(|error| Error::new(format!("cannot write JSON: {error}")))
}
