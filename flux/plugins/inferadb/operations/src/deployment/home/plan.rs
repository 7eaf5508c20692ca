//! Compares the home with the environment's file, and creates what is missing.

use std::collections::BTreeMap;

use clouds::BucketKey;
use inferadb_terminal::error::{Error, Result};

use super::desired::{self, Bucket, Content, Key};
use crate::deployment::Deployment;
use crate::dns_record::{DnsRecord, Target};
use crate::output::count;
use crate::progress::Step;
use crate::provider::HomeRegion;
use crate::secret_store::GitStore;

/// What an apply changes in the home.
#[derive(Default)]
pub(crate) struct HomePlan {
    /// Each with its drift, if it exists.
    buckets: Vec<(Bucket, Option<Vec<String>>)>,
    /// The buckets of all states, also those that stay as they are.
    state_buckets: Vec<Bucket>,
    zone: Option<String>,
    record: Option<String>,
    keys: Vec<Key>,
    /// Keys that the store no longer has, or never got. None of them was replaced recently.
    unused_keys: Vec<BucketKey>,
    pub(crate) warnings: Vec<String>,
}

impl HomePlan {
    /// Returns `None` if Terraform manages the home.
    pub(crate) async fn new(deployment: &Deployment) -> Result<Option<Self>> {
        let Some(team) = desired::team(&deployment.provider, &deployment.environment) else {
            return Ok(None);
        };
        let mut plan = Self::default();
        plan.compare_buckets(deployment).await?;
        plan.compare_keys(deployment, &team).await?;
        plan.compare_dns(deployment).await?;
        Ok(Some(plan))
    }

    async fn compare_buckets(&mut self, deployment: &Deployment) -> Result<()> {
        let environment = &deployment.environment;
        // Regions in one city share the bucket for their states.
        let regions = environment.regions().iter();
        let buckets: BTreeMap<String, Bucket> = regions
            .flat_map(|region| desired::buckets(environment, region))
            .map(|bucket| (bucket.spec.name.clone(), bucket))
            .collect();
        for bucket in buckets.into_values() {
            let cloud = bucket.cloud(&deployment.provider);
            let drift = cloud.compare_bucket(&bucket.spec).await?;
            if bucket.content == Content::States {
                self.state_buckets.push(bucket.clone());
            }
            if drift.as_ref().is_none_or(|drift| !drift.is_empty()) {
                self.buckets.push((bucket, drift));
            }
        }
        Ok(())
    }

    async fn compare_keys(&mut self, deployment: &Deployment, team: &HomeRegion<'_>) -> Result<()> {
        let environment = &deployment.environment;
        let regions = environment.regions().iter();
        let keys: Vec<Key> = regions
            .flat_map(|region| desired::keys(environment, region))
            .collect();
        if keys.is_empty() {
            return Ok(());
        }
        let store = GitStore::new(&deployment.fleet.root, deployment.name());
        let existing = team.keys().await?;
        let mut recent = store.list().await?;
        recent.retain(|stored| !stored.is_delivered());
        for key in keys {
            let stored = store.note(&key.store_key).await?;
            let (used, unused): (Vec<&BucketKey>, Vec<&BucketKey>) = existing
                .iter()
                .filter(|other| other.name == key.name)
                .partition(|other| Some(&other.id) == stored.as_ref());
            if recent.iter().all(|stored| stored.key != key.store_key) {
                self.unused_keys.extend(unused.into_iter().cloned());
            }
            if used.iter().all(|used| used.grants != key.grants) {
                self.keys.push(key);
            }
        }
        Ok(())
    }

    async fn compare_dns(&mut self, deployment: &Deployment) -> Result<()> {
        let provider = &deployment.provider;
        let active = deployment.fleet.active(deployment.name())?;
        if deployment.zone().await?.is_none() {
            self.zone = deployment.domain().map(str::to_owned);
        }
        let Some(record) = DnsRecord::of(active) else {
            return Ok(());
        };
        match record.target(provider).await? {
            Target::Cluster => {}
            Target::Missing => self.record = Some(record.fqdn()),
            Target::Other(value) => self.warnings.push(format!(
                "{} points to {value}, which is not the ingress of {}. Run `git pull`. If that \
                 region is still the active one, delete the record and apply again.",
                record.fqdn(),
                active.name
            )),
        }
        Ok(())
    }

    pub(crate) fn creates_zone(&self) -> bool {
        self.zone.is_some()
    }

    /// Returns each action with its object.
    pub(crate) fn changes(&self) -> Vec<(&'static str, String)> {
        let buckets = self.buckets.iter().map(|(bucket, drift)| {
            let name = format!("bucket {} in {}", bucket.spec.name, bucket.place);
            match drift {
                Some(drift) => ("update", format!("{name}: {}", drift.join(", "))),
                None => ("create", name),
            }
        });
        let zone = self.zone.iter().map(|it| format!("DNS zone {it}"));
        let record = self.record.iter().map(|it| format!("DNS record {it}"));
        let keys = self.keys.iter().map(|it| format!("Spaces key {}", it.name));
        let unused = self.unused_keys.iter();
        let unused = unused.map(|it| format!("unused Spaces key {} ({})", it.name, it.id));
        buckets
            .chain(zone.chain(record).chain(keys).map(|it| ("create", it)))
            .chain(unused.map(|it| ("revoke", it)))
            .collect()
    }

    /// The record stays missing until the active region exists.
    pub(crate) async fn apply(self, deployment: &Deployment) -> Result<()> {
        let provider = &deployment.provider;
        let Some(team) = desired::team(provider, &deployment.environment) else {
            return Ok(());
        };
        let step = Step::start("Applying the account");
        for (bucket, _) in &self.buckets {
            step.update(&bucket.spec.name);
            bucket.cloud(provider).apply_bucket(&bucket.spec).await?;
        }
        // In every run: the bucket of a run that has failed here looks like any other.
        for bucket in &self.state_buckets {
            if !bucket.cloud(provider).can_lock(&bucket.spec.name).await? {
                return Err(cannot_lock(bucket));
            }
        }
        if let Some(zone) = &self.zone {
            team.create_zone(zone).await?;
        }
        for key in &self.unused_keys {
            team.delete_key(&key.id).await?;
        }
        let mut entries = Vec::new();
        for key in &self.keys {
            let new = team.create_key(&key.name, &key.grants).await?;
            entries.push((key.store_key.clone(), key.properties(&new), new.id));
        }
        step.finish(match self.changes().len() {
            0 => "The account is up to date, and Spaces locks states".to_owned(),
            changes => format!(
                "Applied {} of the account, and Spaces locks states",
                count(changes, "resource")
            ),
        });
        if !entries.is_empty() {
            let store = GitStore::new(&deployment.fleet.root, deployment.name());
            store.overwrite(&entries).await?;
        }
        if self.record.is_some() {
            deployment.create_dns_record().await?;
        }
        Ok(())
    }
}

fn cannot_lock(bucket: &Bucket) -> Error {
    Error::new(format!(
        "Spaces in {} does not honor `If-None-Match`, so Terraform cannot lock a state in `{}`",
        bucket.place, bucket.spec.name
    ))
    .next(
        "No cluster was changed. Two runs could overwrite each other's state. Choose another \
         region, or create the environment with `--home aws`.",
    )
}

impl Deployment {
    /// Creates the public record, if no region manages it and it is missing.
    pub(crate) async fn create_dns_record(&self) -> Result<()> {
        match DnsRecord::of(self.fleet.active(self.name())?) {
            Some(record) => record.create(&self.provider).await,
            None => Ok(()),
        }
    }
}
