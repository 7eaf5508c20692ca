//! What the home has of some regions, for `destroy`.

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
    telemetry: Vec<Bucket>,
}

impl<'a> Leftovers<'a> {
    pub(crate) async fn find(deployment: &Deployment, clusters: &[&'a Cluster]) -> Result<Self> {
        let Deployment {
            environment,
            provider,
            ..
        } = deployment;
        let mut found = Self::default();
        let mut key_names = Vec::new();
        for cluster in clusters {
            let region = deployment.region(cluster)?;
            key_names.extend(
                desired::keys(environment, region, &|_| true)
                    .into_iter()
                    .map(|it| it.name),
            );
            for bucket in desired::buckets(environment, region) {
                if bucket.content == Content::Telemetry
                    && bucket
                        .cloud(provider)
                        .buckets()
                        .await?
                        .contains(&bucket.spec.name)
                {
                    found.telemetry.push(bucket);
                }
            }
            if let Some(record) = DnsRecord::of(cluster)
                && record.target(provider).await? == Target::Cluster
            {
                found.record = Some(record);
            }
        }
        if !key_names.is_empty() {
            found.keys = desired::team(provider, environment).keys().await?;
            found.keys.retain(|key| key_names.contains(&key.name));
        }
        Ok(found)
    }

    /// Returns the number of objects that go with the regions.
    pub(crate) fn count(&self) -> usize {
        self.record.iter().count() + self.keys.len() + self.telemetry.len()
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
        let team = desired::team(&deployment.provider, &deployment.environment);
        for key in &self.keys {
            team.delete_key(&key.id).await?;
        }
        for bucket in &self.telemetry {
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
