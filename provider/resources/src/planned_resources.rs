//! What the plans of one Terraform run know about each other.
//!
//! Terraform plans resources concurrently, before any of them exists. Conflicts between them, such
//! as overlapping networks, do not show in the cloud yet.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use clouds::{CloudRegion, Quota, QuotaTotals, ResourceKind, Topology};
use ipnet::Ipv4Net;
use tf_provider::{Diagnostic, path};

use crate::cidr;
use crate::ids::RegionId;
use crate::names::resource_type;

/// The resources that this run has planned or read from the state.
#[derive(Default)]
pub(crate) struct PlannedResources(Mutex<Resources>);

#[derive(Default)]
struct Resources {
    /// Ownership IDs in the state.
    state: BTreeSet<String>,
    created: BTreeSet<(ResourceKind, String)>,
    /// IDs of clusters by the `cloud_cluster_id` that they get.
    cloud_ids: BTreeMap<(CloudRegion, String), String>,
    networks: BTreeMap<RegionId, Ipv4Net>,
    /// Networks that regions use but do not create.
    existing_networks: BTreeMap<RegionId, Ipv4Net>,
    /// Free addresses in these networks by zone.
    free_addresses: BTreeMap<RegionId, BTreeMap<String, usize>>,
    zones: BTreeMap<RegionId, Vec<String>>,
    /// Topology, and whether there are subnets for public load balancers.
    topologies: BTreeMap<RegionId, (Topology, bool)>,
    /// The regions with a cluster that has `ingress = true`.
    ingress: BTreeSet<RegionId>,
    quotas: QuotaTotals,
}

impl PlannedResources {
    fn lock(&self) -> MutexGuard<'_, Resources> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a resource that is in the state.
    pub(crate) fn add_state(&self, ownership_id: &str) {
        self.lock().state.insert(ownership_id.to_owned());
    }

    /// Returns whether the resource with this ownership ID is in the state.
    pub(crate) fn is_in_state(&self, ownership_id: &str) -> bool {
        self.lock().state.contains(ownership_id)
    }

    /// Adds a resource to create. Fails if the run already creates one with the same ID.
    pub(crate) fn add_create(&self, kind: ResourceKind, id: &str) -> Result<(), Diagnostic> {
        if self.lock().created.insert((kind, id.to_owned())) {
            return Ok(());
        }
        let resource = resource_type(kind);
        Err(
            Diagnostic::error(format!("Two `{resource}` resources have the ID `{id}`"))
                .detail("Change the `name` of one of them.")
                .at(path!("name")),
        )
    }

    /// Adds the `cloud_cluster_id` that a cluster gets. Returns the ID of the other cluster that
    /// gets it, if there is one.
    pub(crate) fn add_cloud_id(
        &self,
        cloud_region: &CloudRegion,
        cloud_id: &str,
        cluster_id: &str,
    ) -> Option<String> {
        let other = self.lock().cloud_ids.insert(
            (cloud_region.clone(), cloud_id.to_owned()),
            cluster_id.to_owned(),
        );
        other.filter(|other| other != cluster_id)
    }

    /// Adds the network of a region. Returns the planned region in the same cloud region that it
    /// overlaps, if there is one.
    pub(crate) fn add_network(
        &self,
        region: &RegionId,
        cidr_block: Ipv4Net,
    ) -> Option<(RegionId, Ipv4Net)> {
        let networks = &mut self.lock().networks;
        networks.insert(region.clone(), cidr_block);
        let overlaps = |(other, other_block): &(&RegionId, &Ipv4Net)| {
            *other != region
                && other.cloud_region == region.cloud_region
                && cidr::overlap(cidr_block, **other_block)
        };
        networks
            .iter()
            .find(overlaps)
            .map(|(other, other_block)| (other.clone(), *other_block))
    }

    /// Adds an existing network that a region uses. Several regions can use the same one.
    pub(crate) fn add_existing_network(&self, region: &RegionId, cidr_block: Ipv4Net) {
        self.lock()
            .existing_networks
            .insert(region.clone(), cidr_block);
    }

    /// Returns the planned CIDR block of a region's network.
    pub(crate) fn network(&self, region: &RegionId) -> Option<Ipv4Net> {
        let resources = self.lock();
        resources
            .networks
            .get(region)
            .or_else(|| resources.existing_networks.get(region))
            .copied()
    }

    /// Adds the free addresses by zone of a region to create in an existing network.
    pub(crate) fn add_free_addresses(&self, region: &RegionId, free: BTreeMap<String, usize>) {
        self.lock().free_addresses.insert(region.clone(), free);
    }

    /// Returns the free addresses by zone of a region to create. Empty unless it is in an existing
    /// network.
    pub(crate) fn free_addresses(&self, region: &RegionId) -> BTreeMap<String, usize> {
        self.lock()
            .free_addresses
            .get(region)
            .cloned()
            .unwrap_or_default()
    }

    /// Adds the zones of a region to create.
    pub(crate) fn add_zones(&self, region: &RegionId, zones: Vec<String>) {
        self.lock().zones.insert(region.clone(), zones);
    }

    /// Returns the planned zones of a region to create.
    pub(crate) fn zones(&self, region: &RegionId) -> Option<Vec<String>> {
        self.lock().zones.get(region).cloned()
    }

    /// Adds the topology of a region to create, and whether it has subnets for public load
    /// balancers.
    pub(crate) fn add_topology(
        &self,
        region: &RegionId,
        topology: Topology,
        has_public_subnets: bool,
    ) {
        self.lock()
            .topologies
            .insert(region.clone(), (topology, has_public_subnets));
    }

    /// Returns the planned topology of a region to create, and whether it has subnets for public
    /// load balancers.
    pub(crate) fn topology(&self, region: &RegionId) -> Option<(Topology, bool)> {
        self.lock().topologies.get(region).copied()
    }

    /// Adds what a resource needs of a quota. Returns what all resources need so far.
    pub(crate) fn add_need(&self, region: &CloudRegion, quota: Quota) -> Quota {
        self.lock().quotas.add(region, quota)
    }

    /// Adds that a cluster of a region has `ingress = true`.
    pub(crate) fn add_ingress(&self, region: &RegionId) {
        self.lock().ingress.insert(region.clone());
    }

    /// Returns whether the run has planned or applies such a cluster.
    pub(crate) fn has_ingress(&self, region: &RegionId) -> bool {
        self.lock().ingress.contains(region)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_overlapping_networks_in_the_same_cloud_region() {
        let planned = PlannedResources::default();
        let region = |id: &str| id.parse::<RegionId>().unwrap();
        let block = |text: &str| cidr::parse(text).unwrap();
        let first = region("production/aws/us-east-1/nyc1");
        assert_eq!(planned.add_network(&first, block("10.10.0.0/16")), None);
        assert_eq!(
            planned.add_network(&first, block("10.10.0.0/16")),
            None,
            "planned again"
        );
        assert_eq!(
            planned.add_network(
                &region("production/aws/us-west-1/sfo1"),
                block("10.10.0.0/16")
            ),
            None
        );
        let second = region("production/aws/us-east-1/nyc2");
        assert_eq!(
            planned.add_network(&second, block("10.10.128.0/20")),
            Some((first.clone(), block("10.10.0.0/16")))
        );
        assert_eq!(planned.network(&first), Some(block("10.10.0.0/16")));
    }

    #[test]
    fn refuses_duplicate_names() {
        let planned = PlannedResources::default();
        assert_eq!(
            planned.add_create(ResourceKind::Cluster, "production/nyc1/blue"),
            Ok(())
        );
        assert_eq!(
            planned.add_create(ResourceKind::Backup, "production/nyc1/blue"),
            Ok(())
        );
        insta::assert_snapshot!(planned.add_create(ResourceKind::Cluster, "production/nyc1/blue").unwrap_err(), @"name: Two `inferadb_cluster` resources have the ID `production/nyc1/blue`: Change the `name` of one of them.");
    }
}
