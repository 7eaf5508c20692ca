//! The secret store of the home's cloud, through the provider's command `secrets`.

use std::time::Duration;

use inferadb_environment::Home;
use inferadb_terminal::error::{Error, Result};
use serde::Deserialize;
use time::OffsetDateTime;
use tokio::time::Instant;

use super::values::{Properties, StoredKey, VersionId, changed_meanwhile, expose};
use crate::duration::before;
use crate::inventory::{Cluster, Fleet};
use crate::process::Program;
use crate::provider::Provider;
use crate::secret::Secret;

/// The provider would keep trying a region that is down for minutes.
const REGION_TIMEOUT: Duration = Duration::from_secs(30);

impl VersionId {
    fn parse(output: &Secret) -> Option<Self> {
        let id = output.expose().trim();
        (!id.is_empty()).then(|| Self(id.to_owned()))
    }
}

/// The store of an environment. It is written in the home's region of its first cluster, and the
/// cloud copies it to the others.
pub struct CloudStore {
    provider: Provider,
    home: Home,
    prefix: String,
    region: String,
    replica_regions: Vec<String>,
}

impl CloudStore {
    pub(crate) fn new(
        provider: &Provider,
        fleet: &Fleet,
        environment: &str,
        home: Home,
    ) -> Result<Self> {
        let clusters: Vec<&Cluster> = fleet.environment(environment)?;
        // The order of `regions` is the order of their creation. Unlike the active region, it
        // survives a failover.
        let first = inferadb_environment::Environment::open(&fleet.root, environment).ok();
        let first = first.and_then(|environment| Some(environment.regions().first()?.name.clone()));
        let first = clusters
            .iter()
            .find(|cluster| Some(&cluster.region) == first.as_ref())
            .or(clusters.first());
        let region = first
            .and_then(|cluster| cluster.home_region.clone())
            .unwrap_or_default();
        let mut replica_regions: Vec<String> = clusters
            .iter()
            .filter_map(|cluster| cluster.home_region.clone())
            .collect();
        replica_regions.retain(|other| *other != region);
        replica_regions.sort();
        replica_regions.dedup();
        // Google keeps the copies by itself.
        if home == Home::Gcp {
            replica_regions.clear();
        }
        Ok(Self {
            provider: provider.in_project(first.and_then(|cluster| cluster.gcp_project.as_deref())),
            home,
            prefix: home.secret_prefix(environment),
            region,
            replica_regions,
        })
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
        format!("{}{key}", self.prefix)
    }

    fn command(&self, action: &str, key: &str) -> Program {
        self.command_in(&self.region, action, key)
    }

    fn command_in(&self, region: &str, action: &str, key: &str) -> Program {
        self.provider.command("secrets").args([
            &format!("{}/{region}", self.home),
            action,
            &self.name(key),
        ])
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
        #[derive(Deserialize)]
        struct Entry {
            name: String,
            changed: Option<i64>,
        }
        let entries: Vec<Entry> =
            serde_json::from_str(self.command_in(region, "list", "").output().await?.expose())
                .map_err(|error| {
                    Error::new(format!(
                        "the provider printed an invalid list of secrets: {error}"
                    ))
                })?;
        let keys = entries.into_iter().filter_map(|Entry { name, changed }| {
            let changed =
                changed.and_then(|seconds| OffsetDateTime::from_unix_timestamp(seconds).ok());
            Some(StoredKey {
                key: name.strip_prefix(&self.prefix)?.to_owned(),
                changed,
            })
        });
        Ok(keys.collect())
    }

    /// Returns the value of a key, or `None` if it does not exist.
    pub async fn get(&self, key: &str) -> Result<Option<Properties>> {
        let value = self.command("get", key).output().await?;
        if value.expose().is_empty() {
            return Ok(None);
        }
        // The parser's message would quote the value.
        serde_json::from_str(value.expose()).map(Some).map_err(|_| {
            Error::new(format!(
                "the secret `{}` is not a JSON object of strings",
                self.name(key)
            ))
            .next("Store it with the properties that flux/README.md lists.")
        })
    }

    /// Creates a key. Returns `false`, and changes nothing, if it exists.
    pub async fn create(&self, key: &str, properties: &Properties) -> Result<bool> {
        let answer = self
            .command("create", key)
            .input(encode(properties)?)
            .output()
            .await?;
        answer.expose().trim().parse().map_err(|_| {
            Error::new(format!(
                "the provider did not say whether it created `{}`",
                self.name(key)
            ))
            .next("Check that it has the plugin's version.")
        })
    }

    /// Returns the value of a key, and the version that [`CloudStore::put`] replaces.
    pub async fn get_for_update(&self, key: &str) -> Result<Option<(Properties, VersionId)>> {
        // The version is read first, so that a change between the two reads makes `put` fail.
        let id = self.command("version", key).output().await?;
        Ok(self.get(key).await?.zip(VersionId::parse(&id)))
    }

    /// Replaces a version of a key. Fails if that is no longer the current one: `properties` could
    /// then have a value that somebody has just revoked.
    pub async fn put(
        &self,
        key: &str,
        properties: &Properties,
        replaces: &VersionId,
    ) -> Result<VersionId> {
        let command = self.command("put", key).arg(&replaces.0);
        let id = command.input(encode(properties)?).output().await?;
        VersionId::parse(&id).ok_or_else(|| changed_meanwhile(&self.name(key)))
    }

    /// Makes sure that every region of the environment has a copy of a key.
    pub async fn replicate(&self, key: &str) -> Result<()> {
        if self.replica_regions.is_empty() {
            return Ok(());
        }
        self.command("replicate", key)
            .args(&self.replica_regions)
            .output()
            .await
            .map(drop)
    }
}

fn encode(properties: &Properties) -> Result<Secret> {
    serde_json::to_string(&expose(properties))
        .map(Secret::from)
        .map_err(|error| Error::new(format!("cannot write JSON: {error}")))
}
