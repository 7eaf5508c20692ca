//! The settings of a cluster that follow from its region's cloud, as `clouds.tf` and the module
//! `regional-stack` derive them.

use clouds::ProviderType;
use inferadb_fleet::error::{Error, Result};
use serde_json::{Value as Json, json};

use crate::{Environment, Placement, Values};

/// The provider shortens longer IDs with a hash, which Flux cannot compute.
const MAX_CLUSTER_ID_ON_GCP: usize = 32;
const ZONES_ON_GCP: usize = 3;

/// Whether the regions of a cloud have several availability zones.
pub(crate) fn has_zones(cloud: ProviderType) -> bool {
    cloud.descriptor().capabilities.zones.is_supported()
}

impl Environment {
    /// Returns whether the regions can be on other clouds than AWS.
    pub(crate) fn can_span_clouds(&self) -> bool {
        self.declares("machine_types")
    }

    /// Returns whether a region is on a cloud. That of a drill counts.
    pub fn uses_cloud(&self, cloud: ProviderType) -> bool {
        let mut regions = self
            .regions()
            .into_iter()
            .chain(self.drill_regions().unwrap_or_default());
        regions.any(|(region, _)| {
            self.placement(&region)
                .is_ok_and(|placement| placement.provider_type == cloud)
        })
    }

    pub(crate) fn cloud_settings(
        &self,
        values: &Values,
        region: &str,
        cluster: &str,
        placement: &Placement,
    ) -> Result<Vec<(&'static str, String)>> {
        let cloud = placement.provider_type;
        let groups = match cloud {
            ProviderType::Gcp => {
                self.autoscaling_groups(&format!("{}-{region}-{cluster}", self.name))?
            }
            ProviderType::Aws | ProviderType::DigitalOcean | ProviderType::Docker => json!([]),
        };
        let mut settings = vec![
            ("PROVIDER_TYPE", cloud.to_string()),
            ("PROVIDER_REGION", placement.provider_region.clone()),
            ("AWS_REGION", placement.aws_region.clone()),
            ("AUTOSCALING_GROUPS", groups.to_string()),
        ];
        let mode = match self.size(values).redundancy_mode {
            Some("three_data_hall") if !has_zones(cloud) => Some("triple"),
            mode => mode,
        };
        settings.extend(mode.map(|mode| ("FDB_REDUNDANCY_MODE", mode.to_owned())));
        Ok(settings)
    }

    /// Returns the limits of each pool in one zone, sorted as by Terraform's `jsonencode`.
    fn autoscaling_groups(&self, cluster_id: &str) -> Result<Json> {
        if cluster_id.len() > MAX_CLUSTER_ID_ON_GCP {
            return Err(Error::Usage(format!(
                "`{cluster_id}` exceeds the limit of {MAX_CLUSTER_ID_ON_GCP} characters on \
                 Google Cloud. Choose a shorter region name."
            )));
        }
        let mut pools = self
            .variable("worker_pools")
            .as_object()
            .cloned()
            .unwrap_or_default();
        pools.sort_keys();
        let group = |(name, pool): (&String, &Json)| {
            let zones = u64::try_from(pool["zones"].as_array().map_or(ZONES_ON_GCP, Vec::len))
                .ok()?
                .max(1);
            let min = pool["autoscaling"]["min"].as_u64()?.div_ceil(zones);
            let max = (pool["autoscaling"]["max"].as_u64()? / zones)
                .max(min)
                .max(1);
            Some(
                json!({ "maxSize": max, "minSize": min, "name": format!("{cluster_id}-{name}--") }),
            )
        };
        Ok(pools.iter().filter_map(group).collect())
    }
}
