//! Compares the home with the environment's file, and creates what is missing.

use std::collections::BTreeMap;

use inferadb_terminal::error::{Error, Result};

use super::desired::{self, Bucket, Content};
use super::keys::KeyPlan;
use super::leftovers::Leftovers;
use crate::deployment::Deployment;
use crate::deployment::dns_record::Target;
use crate::output::count;
use crate::output::progress::Step;

/// What an apply changes in the home.
#[derive(Default)]
pub(crate) struct HomePlan {
    /// Each with its drift, if it exists.
    buckets: Vec<(Bucket, Option<Vec<String>>)>,
    /// The buckets of all states, also those that stay as they are.
    state_buckets: Vec<Bucket>,
    zone: Option<String>,
    records: Vec<String>,
    /// What has left the file. It is deleted with the change of its region.
    unused: Vec<String>,
    keys: KeyPlan,
    pub(crate) warnings: Vec<String>,
}

impl HomePlan {
    pub(crate) async fn new(deployment: &Deployment) -> Result<Self> {
        let mut plan = Self::default();
        plan.compare_buckets(deployment).await?;
        plan.keys = KeyPlan::new(deployment).await?;
        plan.compare_dns(deployment).await?;
        for cluster in deployment.clusters()? {
            plan.unused
                .extend(Leftovers::unused(deployment, cluster).await?.objects());
        }
        Ok(plan)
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

    async fn compare_dns(&mut self, deployment: &Deployment) -> Result<()> {
        let provider = &deployment.provider;
        if deployment.zone().await?.is_none() {
            self.zone = deployment.domain().map(str::to_owned);
        }
        for record in desired::records(deployment)? {
            match record.target(provider).await? {
                Target::Cluster => {}
                Target::Missing => self.records.push(record.fqdn()),
                Target::Other(value) => self.warnings.push(format!(
                    "{} points to {value}, which is not the ingress of {}. Run `git pull`. If that \
                 region should still serve the name, delete the record and apply again.",
                    record.fqdn(),
                    record.cluster.name
                )),
            }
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
        let record = self.records.iter().map(|it| format!("DNS record {it}"));
        let keys = self
            .keys
            .new
            .iter()
            .map(|it| format!("Spaces key {}", it.name));
        let unused = self.keys.unused.iter();
        let unused = unused.map(|it| format!("unused Spaces key {} ({})", it.name, it.id));
        buckets
            .chain(zone.chain(record).chain(keys).map(|it| ("create", it)))
            .chain(unused.map(|it| ("revoke", it)))
            .chain(self.unused.iter().map(|it| ("delete", it.clone())))
            .collect()
    }

    /// The records stay missing until the active region exists.
    pub(crate) async fn apply(self, deployment: &Deployment) -> Result<()> {
        let provider = &deployment.provider;
        let team = desired::team(provider, &deployment.environment);
        let step = Step::start("Applying the account");
        for (bucket, _) in &self.buckets {
            step.update(&bucket.spec.name);
            bucket.cloud(provider).apply_bucket(&bucket.spec).await?;
        }
        // In every run: the bucket of a run that has failed here looks like any other.
        for bucket in &self.state_buckets {
            let cloud = bucket.cloud(provider);
            if let Some(problem) = cloud.lock_problem(&bucket.spec.name).await? {
                return Err(cannot_lock(bucket, &problem));
            }
        }
        if let Some(zone) = &self.zone {
            team.create_zone(zone).await?;
        }
        step.finish(match self.changes().len() - self.unused.len() {
            0 => "The account is up to date, and Spaces locks states".to_owned(),
            changes => format!(
                "Applied {} of the account, and Spaces locks states",
                count(changes, "resource")
            ),
        });
        self.keys.apply(deployment).await?;
        if !self.records.is_empty() {
            create_records(deployment).await?;
        }
        Ok(())
    }
}

fn cannot_lock(bucket: &Bucket, problem: &str) -> Error {
    Error::new(format!(
        "Terraform cannot lock a state in `{}` in {}: {problem}",
        bucket.spec.name, bucket.place
    ))
    .next(
        "No cluster was changed. If the bucket has ever had versioning, download its files, create \
         it again without versioning, and upload them. Otherwise, choose another region, or create \
         the environment with `--home aws`.",
    )
}

/// Creates the public records that are missing, if their regions exist.
pub(super) async fn create_records(deployment: &Deployment) -> Result<()> {
    for record in desired::records(deployment)? {
        record.create(&deployment.provider).await?;
    }
    Ok(())
}
