//! The nodes of a region. The keys are those of the module `talos-cluster`.

use std::collections::BTreeMap;

use inferadb_environment_macros::keys;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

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
    /// Type of the root disks. Defaults to the provider's choice.
    #[schemars(example = &"gp2")]
    #[change(Free)]
    pub disk_type: Option<String>,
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
    /// Type of the root disks. Defaults to the provider's choice.
    #[schemars(example = &"gp2")]
    #[change(Free)]
    pub disk_type: Option<String>,
    /// Labels of the nodes.
    #[change(Free)]
    pub labels: Option<BTreeMap<String, String>>,
    /// Annotations of the nodes.
    #[change(Free)]
    pub annotations: Option<BTreeMap<String, String>>,
    /// Taints of the nodes, as `KEY=VALUE:EFFECT`.
    #[schemars(example = ["team=search:NoSchedule"])]
    #[change(Free)]
    pub taints: Option<Vec<String>>,
    /// Position in updates. Give new pools a higher one than existing pools. Defaults to 0.
    #[change(Free)]
    pub order: Option<u32>,
    /// Talos machine config patches for this pool, as YAML.
    #[change(Free)]
    pub config_patches: Option<Vec<String>>,
    /// Number of extra nodes during a replacement.
    #[change(Free)]
    pub max_surge: Option<u32>,
    /// Number of nodes that an update takes down at a time.
    #[change(Free)]
    pub max_unavailable: Option<u32>,
    /// Talos version of this pool. Defaults to that of the region.
    #[schemars(pattern(formats::TALOS_VERSION), example = &"v1.14.0")]
    #[change(Upwards(Way::NewPool))]
    pub talos_version: Option<String>,
    /// Talos system extensions of this pool.
    #[schemars(example = ["siderolabs/iscsi-tools"])]
    #[change(Free)]
    pub extensions: Option<Vec<String>>,
    /// Spot Instances. Defaults to On-Demand Instances.
    #[change(Free)]
    pub spot: Option<Spot>,
    /// Limits for the cluster autoscaler.
    #[change(Free)]
    pub autoscaling: Option<Autoscaling>,
}

/// How a pool uses Spot Instances.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Spot {
    /// Number of On-Demand Instances. Defaults to 0.
    #[change(Free)]
    pub on_demand_base: Option<u32>,
    /// Further instance types.
    #[schemars(example = ["m6i.xlarge"])]
    #[change(Free)]
    pub instance_types: Option<Vec<String>>,
    /// Highest price of an hour in US dollars.
    #[schemars(example = &"0.10")]
    #[change(Free)]
    pub max_price: Option<String>,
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
