//! What the home has of some regions, for `destroy`.

use std::collections::BTreeMap;

use clouds::BucketKey;
use inferadb_terminal::error::Result;

use super::desired::{self, Bucket, Content};
use crate::deployment::Deployment;
use crate::dns_record::{DnsRecord, Target};
use crate::inventory::Cluster;
use crate::progress::Step;

/// What the plugin has created in the home for some regions. It is empty if Terraform manages the
/// home.
#[derive(Default)]
pub(crate) struct Leftovers<'a> {
    /// The record, if it points to one of the regions.
    record: Option<DnsRecord<'a>>,
    keys: Vec<BucketKey>,
    buckets: BTreeMap<String, Bucket>,
}

impl<'a> Leftovers<'a> {
    pub(crate) async fn find(deployment: &Deployment, clusters: &[&'a Cluster]) -> Result<Self> {
        let Deployment {
            environment,
            provider,
            ..
        } = deployment;
        let mut found = Self::default();
        let Some(team) = desired::team(provider, environment) else {
            return Ok(found);
        };
        let mut key_names = Vec::new();
        for cluster in clusters {
            let region = deployment.region(cluster)?;
            key_names.extend(
                desired::keys(environment, region)
                    .into_iter()
                    .map(|it| it.name),
            );
            for bucket in desired::buckets(environment, region) {
                let drift = bucket.cloud(provider).compare_bucket(&bucket.spec).await?;
                found
                    .buckets
                    .extend(drift.map(|_| (bucket.spec.name.clone(), bucket)));
            }
            if let Some(record) = DnsRecord::of(cluster)
                && record.target(provider).await? == Target::Cluster
            {
                found.record = Some(record);
            }
        }
        if !key_names.is_empty() {
            found.keys = team.keys().await?;
            found.keys.retain(|key| key_names.contains(&key.name));
        }
        Ok(found)
    }

    /// Returns the number of objects that go with the regions.
    pub(crate) fn count(&self) -> usize {
        self.record.iter().count() + self.keys.len() + self.with(Content::Telemetry).count()
    }

    pub(crate) fn state_buckets(&self) -> impl Iterator<Item = &str> {
        self.with(Content::States).map(|it| it.spec.name.as_str())
    }

    pub(crate) fn backup_buckets(&self) -> impl Iterator<Item = &str> {
        self.with(Content::Backups).map(|it| it.spec.name.as_str())
    }

    pub(crate) async fn buckets_with_backups(
        &self,
        deployment: &Deployment,
    ) -> Result<Vec<String>> {
        let mut names = Vec::new();
        for bucket in self.with(Content::Backups) {
            let name = &bucket.spec.name;
            if bucket.cloud(&deployment.provider).has_backups(name).await? {
                names.push(name.clone());
            }
        }
        Ok(names)
    }

    fn with(&self, content: Content) -> impl Iterator<Item = &Bucket> {
        self.buckets
            .values()
            .filter(move |it| it.content == content)
    }

    /// Call this before the regions are deleted. Afterwards, another team can get their IP
    /// addresses, and with them the clients.
    pub(crate) async fn delete_record(&self, deployment: &Deployment) -> Result<()> {
        match &self.record {
            Some(record) => record.delete(&deployment.provider).await,
            None => Ok(()),
        }
    }

    /// Call it after the regions are deleted.
    pub(crate) async fn delete_keys_and_telemetry(&self, deployment: &Deployment) -> Result<()> {
        if let Some(team) = desired::team(&deployment.provider, &deployment.environment) {
            for key in &self.keys {
                team.delete_key(&key.id).await?;
            }
        }
        self.delete_buckets(deployment, Content::Telemetry).await
    }

    pub(crate) async fn delete_backups(&self, deployment: &Deployment) -> Result<()> {
        self.delete_buckets(deployment, Content::Backups).await
    }

    async fn delete_buckets(&self, deployment: &Deployment, content: Content) -> Result<()> {
        for bucket in self.with(content) {
            let name = &bucket.spec.name;
            let step = Step::start(format!("Deleting the bucket {name}"));
            bucket
                .cloud(&deployment.provider)
                .delete_bucket(name)
                .await?;
            step.finish(format!("Deleted the bucket {name}"));
        }
        Ok(())
    }
}
