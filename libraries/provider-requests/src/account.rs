//! What the plugin must know about an account before it creates an environment, and after it has
//! deleted one.

use clouds::{CloudRegion, Quota, ResourceKind};
use serde::{Deserialize, Serialize};

use crate::request::requests;

requests! {
    Message::Account(CloudRegion, AccountRequest);

    /// Returns the ID of the account, and what the fields ask for. Changes nothing.
    #[derive(Default)]
    DescribeAccount {
        /// Asks for the resources of this environment.
        environment: Option<String>,
        /// Asks whether this bucket exists.
        bucket: Option<String>,
        /// Asks for this DNS zone.
        zone: Option<String>,
        /// Asks who can see the user data of nodes.
        viewers: bool,
        /// Asks for quotas and machine types, if it has nodes.
        footprint: Footprint,
    } -> Account;
    /// Deletes a backup store that a destroy has kept, with its replicas in the same account.
    DeleteKeptBackups { bucket: String } -> ();
    /// Lists the buckets in all regions, if a replica of backups is a bucket of its own.
    ListPossibleReplicas {} -> Vec<String>;
    /// Lists the volumes of a cluster's claims, also after the cluster was deleted.
    ListVolumes { cluster: ClusterName } -> Vec<Volume>;
    /// Deletes some of these volumes by their IDs, unless a machine uses them.
    DeleteVolumes { cluster: ClusterName, ids: Vec<String> } -> ();
    /// Gives a bucket in this region a text object that has no secret, unless it has that already.
    StoreObject { bucket: String, key: String, text: String } -> ();
}

/// A cluster, which may no longer exist.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ClusterName {
    /// Such as `production`.
    pub environment: String,
    /// Such as `nyc1`.
    pub region: String,
    /// Such as `prod-nyc1`.
    pub name: String,
}

/// The volume of a PersistentVolume.
#[derive(Debug, Deserialize, Serialize)]
pub struct Volume {
    /// The cloud's ID.
    pub id: String,
    /// `NAMESPACE/NAME` of its claim, if the cloud knows that.
    pub claim: Option<String>,
    /// Its size.
    pub size_gib: u32,
}

/// What a region and its cluster consume.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Footprint {
    /// The name of the region. If the environment has it, it needs no more quota.
    pub region: Option<String>,
    /// The on-demand nodes of each pool.
    pub nodes: Vec<Nodes>,
    /// The spot nodes of each pool.
    pub spot_nodes: Vec<Nodes>,
    /// Number of zones with a NAT gateway. With 0, the nodes have public addresses.
    pub nat_zones: u32,
    /// Whether the cluster's APIs have no public address. Otherwise, a firewall restricts them.
    pub has_internal_api: bool,
    /// Number of the cluster's volumes.
    pub volumes: u32,
    /// Their total size.
    pub volume_gib: u32,
}

/// Nodes of one size.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Nodes {
    /// An alias, or the cloud's name.
    pub machine_type: String,
    /// Their number.
    pub count: u32,
    /// Size of each root disk.
    pub disk_gib: u32,
}

/// An account, seen from one cloud region. What the request did not ask for is empty.
#[derive(Default, Deserialize, Serialize)]
pub struct Account {
    /// The ID of the account, team or project.
    pub id: String,
    /// Whether the bucket exists.
    pub has_bucket: bool,
    /// The DNS zone, if it exists.
    pub zone: Option<Zone>,
    /// The quotas that the footprint consumes.
    pub quotas: Vec<Quota>,
    /// For each such quota that the cloud could not report, its name and the reason.
    #[serde(default)]
    pub unchecked_quotas: Vec<String>,
    /// The footprint's machine types that the account cannot use.
    pub missing_machine_types: Vec<String>,
    /// Who can see the user data of nodes with a role for viewing, if the cloud reports it.
    pub viewers: Option<Vec<String>>,
    /// The environment's regions, clusters and backup stores.
    pub resources: Vec<Resource>,
}

impl Account {
    /// Returns whether the environment has a cluster with this name.
    pub fn has_cluster(&self, name: &str) -> bool {
        self.resources
            .iter()
            .any(|it| it.kind == ResourceKind::Cluster && it.name == name)
    }
}

/// A DNS zone.
#[derive(Default, Deserialize, Serialize)]
pub struct Zone {
    /// The cloud's ID.
    pub id: String,
    /// The servers that its parent must delegate to.
    pub name_servers: Vec<String>,
}

/// A resource of the provider.
#[derive(Debug, Deserialize, Serialize)]
pub struct Resource {
    /// Its kind.
    pub kind: ResourceKind,
    /// Its name.
    pub name: String,
    /// The cloud's ID of its anchor resource.
    pub id: String,
    /// The InferaDB region. Several can share a cloud region.
    pub region: String,
    /// Whether it is a backup store that a destroy has kept.
    pub is_kept: bool,
}
