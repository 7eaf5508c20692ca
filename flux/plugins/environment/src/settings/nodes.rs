//! The nodes of a region. The keys are those of the module `talos-cluster`.

use inferadb_environment_macros::keys;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

use super::attributes::{self, Attributes};
use super::change::{Change, Order, Way};
use super::formats;

/// The nodes that run etcd.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct ControlPlane {
    /// Number of nodes.
    #[schemars(example = 5, extend("enum" = [1, 3, 5, 7]))]
    #[change(Free)]
    pub count: u32,
    /// The cloud's machine type. A change replaces the nodes.
    #[schemars(pattern(formats::MACHINE_TYPE), example = &"m5.xlarge")]
    #[change(Free)]
    pub machine_type: String,
    /// Size of each root disk in GiB. Defaults to 50.
    #[schemars(range(min = 10), example = 80)]
    #[schemars(extend("default" = 50))]
    #[change(Upwards(Way::NewRegion))]
    pub disk_size: Option<u32>,
    /// The keys that only pass through to the provider.
    #[serde(flatten)]
    #[schemars(schema_with = "control_plane_attributes")]
    pub attributes: Attributes,
}

fn control_plane_attributes(_: &mut SchemaGenerator) -> Schema {
    attributes::schema(attributes::control_plane())
}

/// Workers of one size.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct WorkerPool {
    /// Number of nodes. Set it or `autoscaling`.
    #[change(Ordered(Order::Nodes))]
    pub count: Option<u32>,
    /// The cloud's machine type. A change replaces the nodes.
    #[schemars(pattern(formats::MACHINE_TYPE), example = &"m5.xlarge")]
    #[change(Free)]
    pub machine_type: String,
    /// Size of each root disk in GiB. Defaults to 50.
    #[schemars(range(min = 10), example = 80)]
    #[schemars(extend("default" = 50))]
    #[change(Upwards(Way::NewPool))]
    pub disk_size: Option<u32>,
    /// Taints of the nodes, as `KEY=VALUE:EFFECT`.
    #[schemars(example = ["team=search:NoSchedule"])]
    #[change(Free)]
    pub taints: Option<Vec<String>>,
    /// Position in updates. Give new pools a higher one than existing pools. Defaults to 0.
    #[change(Free)]
    pub order: Option<u32>,
    /// Talos version of this pool. Defaults to that of the region.
    #[schemars(pattern(formats::TALOS_VERSION), example = &"v1.14.0")]
    #[change(Upwards(Way::NewPool))]
    pub talos_version: Option<String>,
    /// Limits for the cluster autoscaler.
    #[change(Free)]
    pub autoscaling: Option<Autoscaling>,
    /// The keys that only pass through to the provider.
    #[serde(flatten)]
    #[schemars(schema_with = "worker_pool_attributes")]
    pub attributes: Attributes,
}

fn worker_pool_attributes(_: &mut SchemaGenerator) -> Schema {
    attributes::schema(attributes::worker_pool())
}

impl WorkerPool {
    /// Returns whether the pool has Spot Instances.
    pub fn has_spot(&self) -> bool {
        self.attributes.contains_key("spot")
    }
}

/// The limits of a pool.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Autoscaling {
    /// Minimum number of nodes.
    #[change(Free)]
    pub min: u32,
    /// Maximum number of nodes.
    #[change(Free)]
    pub max: u32,
}
