//! The clouds that can have an environment's states, secrets, DNS zone and buckets
//! (docs/architecture-decisions/environments.md).
//!
//! Start with the trait in `api`. Each home implements it in one file.

mod api;
mod aws;
mod bucket;
mod digitalocean;
mod gcp;

use std::collections::BTreeSet;

use clouds::ProviderType;

use crate::settings::{Home, Region, Settings};
pub use api::{Backend, Dns, HomeFacts, SecretCopies};
pub(crate) use api::{CostRow, HomeApi, HomeUsage, NewPlace, Places};
pub use bucket::Bucket;
pub(crate) use bucket::{MAX_BUCKET_NAME, app_bucket, has_snapshot_bucket, volume_bucket};

impl Home {
    pub(crate) fn api(self) -> &'static dyn HomeApi {
        match self {
            Self::Aws => &aws::Aws,
            Self::DigitalOcean => &digitalocean::DigitalOcean,
            Self::Gcp => &gcp::Gcp,
        }
    }

    /// Returns what is the same in all its environments.
    pub fn facts(self) -> &'static HomeFacts {
        self.api().facts()
    }

    /// Returns whether its DNS has no health checks, so that `failover` rewrites the record.
    pub fn rewrites_dns(self) -> bool {
        self.facts().dns == Dns::Rewritten
    }

    /// Returns the prefix of the names in the cloud's secret store.
    pub fn secret_prefix(self, environment: &str) -> String {
        self.api().secret_prefix(environment)
    }

    /// Returns the host that serves the S3 API in one of its regions.
    pub fn bucket_host(self, region: &str) -> String {
        self.api().bucket_host(region)
    }

    /// Checks that a region can be on a cloud.
    pub(crate) fn check_cloud(self, cloud: ProviderType) -> Result<(), String> {
        if self.facts().spans_clouds || self.cloud() == cloud {
            return Ok(());
        }
        Err(format!(
            "with the home `{self}`, no region can be on `{cloud}`. To span clouds, create an \
             environment with `--home aws`."
        ))
    }
}

impl Settings {
    /// Returns the ID of the home's account.
    pub fn home_account(&self) -> Option<&str> {
        self.home()?.api().account(self)
    }

    pub(crate) fn home_region<'a>(&self, region: &'a Region) -> Option<&'a str> {
        self.home()?.api().state_region(region)
    }

    /// Returns the home's regions that have a bucket for states, and are not lost.
    pub fn regions_with_states(&self) -> BTreeSet<&str> {
        let regions = self.home().map(|home| home.api().state_regions(self));
        regions.unwrap_or_default()
    }

    /// Returns whether backups are copied to a second region.
    pub fn replicates_backups(&self) -> bool {
        let has_second = |region: &Region| region.backup_replica_region.is_some();
        self.asks_for_replicas() && self.regions.iter().any(has_second)
    }

    /// Returns the prefix of bucket names.
    pub fn bucket_prefix(&self) -> Option<String> {
        self.home()?.api().bucket_prefix(self)
    }

    pub(crate) fn default_bucket_prefix(&self) -> Option<String> {
        self.home()?.api().default_bucket_prefix(self)
    }
}
