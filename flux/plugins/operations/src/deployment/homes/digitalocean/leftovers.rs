//! What the home has of some regions and no longer needs, for `destroy` and `apply`.

use clouds::BucketKey;
use inferadb_environment::{Bucket, Component, Home};
use inferadb_terminal::error::Result;

use super::desired;
use crate::clients::inventory::Cluster;
use crate::clients::provider::HomeRegion;
use crate::deployment::Deployment;
use crate::deployment::dns_record::{DnsRecord, Target};
use crate::output::progress::Step;

/// What the plugin has created in the home for some regions. It is empty if Terraform manages the
/// home.
#[derive(Default)]
pub(crate) struct Leftovers<'a> {
    /// The records that point to one of the regions.
    records: Vec<DnsRecord<'a>>,
    keys: Vec<BucketKey>,
    /// With telemetry, or with snapshots of etcd.
    buckets: Vec<Bucket>,
}

impl<'a> Leftovers<'a> {
    /// Finds all that goes with these regions.
    pub(crate) async fn find(deployment: &'a Deployment, clusters: &[&'a Cluster]) -> Result<Self> {
        let mut found = Self::default();
        let mut key_names = Vec::new();
        for cluster in clusters {
            let keys = desired::keys(
                &deployment.environment,
                deployment.region(cluster)?,
                &|_| true,
            );
            key_names.extend(keys.into_iter().map(|key| key.name));
            found.add_telemetry(deployment, cluster, |_| true).await?;
            // Nobody can restore them without the cluster's secrets, which go with the cluster.
            let snapshots = deployment
                .environment
                .snapshot_bucket(deployment.region(cluster)?);
            found.add_bucket(deployment, snapshots).await?;
            // An apply creates the records of new apps before a region has deployed them.
            let mut records = desired::records_of(deployment, cluster)?;
            records.extend(removed_records(deployment, cluster)?);
            found.add_records(deployment, records).await?;
        }
        found.with_keys(deployment, key_names).await
    }

    /// Finds what a region has of the components and hosts that have left the file.
    pub(crate) async fn unused(deployment: &Deployment, cluster: &'a Cluster) -> Result<Self> {
        let mut found = Self::default();
        let has_left = |component| !deployment.settings().has(component);
        found.add_telemetry(deployment, cluster, has_left).await?;
        found
            .add_records(deployment, removed_records(deployment, cluster)?)
            .await?;
        // The backups of an app stay, but nothing writes to them any more.
        let kept = deployment
            .environment
            .buckets_of_apps(deployment.region(cluster)?);
        let deployed = cluster
            .apps
            .values()
            .flat_map(|app| app.backup_bucket.iter().chain(&app.volume_bucket));
        let left = deployed.filter(|bucket| kept.iter().all(|kept| kept.name != bucket.name));
        found
            .with_keys(deployment, left.map(|it| it.name.clone()).collect())
            .await
    }

    async fn add_telemetry(
        &mut self,
        deployment: &Deployment,
        cluster: &Cluster,
        is_selected: impl Fn(Component) -> bool,
    ) -> Result<()> {
        let region = deployment.region(cluster)?;
        for (component, _, program) in Component::WITH_BUCKETS {
            let bucket = deployment.environment.telemetry_bucket(region, program);
            self.add_bucket(deployment, bucket.filter(|_| is_selected(component)))
                .await?;
        }
        Ok(())
    }

    async fn add_bucket(&mut self, deployment: &Deployment, bucket: Option<Bucket>) -> Result<()> {
        if let Some(bucket) = bucket
            && place_of(deployment, &bucket)
                .buckets()
                .await?
                .contains(&bucket.name)
        {
            self.buckets.push(bucket);
        }
        Ok(())
    }

    async fn add_records(
        &mut self,
        deployment: &Deployment,
        records: Vec<DnsRecord<'a>>,
    ) -> Result<()> {
        for record in records {
            if record.target(&deployment.provider).await? == Target::Cluster {
                self.records.push(record);
            }
        }
        Ok(())
    }

    /// Adds the keys with these names, and those of the buckets, which have their names.
    async fn with_keys(mut self, deployment: &Deployment, mut names: Vec<String>) -> Result<Self> {
        names.extend(self.buckets.iter().map(|bucket| bucket.name.clone()));
        if !names.is_empty() {
            let team = desired::team(&deployment.provider, &deployment.environment);
            self.keys = team.keys().await?;
            self.keys.retain(|key| names.contains(&key.name));
        }
        Ok(self)
    }

    /// Describes each object, as a plan does.
    pub(crate) fn objects(&self) -> Vec<String> {
        let records = self
            .records
            .iter()
            .map(|it| format!("DNS record {}", it.fqdn()));
        let keys = self.keys.iter().map(|it| format!("Spaces key {}", it.name));
        let buckets = self.buckets.iter();
        let buckets =
            buckets.map(|it| format!("bucket {} in {}, with its data", it.name, it.region));
        records.chain(keys).chain(buckets).collect()
    }

    /// Call this before the regions are deleted. Afterwards, another team can get their IP
    /// addresses, and with them the clients.
    pub(crate) async fn delete_records(&self, deployment: &Deployment) -> Result<()> {
        for record in &self.records {
            record.delete(&deployment.provider).await?;
        }
        Ok(())
    }

    /// Call it once nothing uses the buckets.
    pub(crate) async fn delete_keys_and_buckets(&self, deployment: &Deployment) -> Result<()> {
        let team = desired::team(&deployment.provider, &deployment.environment);
        for key in &self.keys {
            team.delete_key(&key.id).await?;
        }
        for bucket in &self.buckets {
            let name = &bucket.name;
            let step = Step::start(format!("Deleting the bucket {name}"));
            place_of(deployment, bucket).delete_bucket(name).await?;
            step.finish(format!("Deleted the bucket {name}"));
        }
        Ok(())
    }
}

fn place_of<'d>(deployment: &'d Deployment, bucket: &Bucket) -> HomeRegion<'d> {
    HomeRegion::new(&deployment.provider, Home::DigitalOcean, &bucket.region)
}

/// Returns the records of the hosts that a cluster has deployed, and the file no longer gives it.
fn removed_records<'a>(
    deployment: &Deployment,
    cluster: &'a Cluster,
) -> Result<Vec<DnsRecord<'a>>> {
    let region = deployment.region(cluster)?;
    let mut records = DnsRecord::of_apps(cluster);
    let settings = deployment.settings();
    let is_kept = |name: &str| {
        settings.app_records(region).any(|(kept, _)| kept == name)
            || settings.has_inferadb() && settings.dns_record == name
    };
    records.retain(|record| !is_kept(record.name()));
    Ok(records)
}
