//! Groups: workers that the cloud launches and replaces by itself. A spot or autoscaling pool has
//! one group in each of its zones.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use clouds_macros::async_trait;
use zeroize::Zeroizing;

use crate::{ClusterRef, Error, MachineSpec, Result, RootDisk};

/// Manages the groups of clusters. Their machines are not in [`crate::MachineApi::machines`].
#[async_trait]
pub trait GroupApi: Send + Sync {
    /// Lists the groups of a cluster. Costs no call of its own if the cluster has none.
    async fn list_groups(&self, cluster_anchor_id: &str) -> Result<Groups>;

    /// Like [`GroupApi::list_groups`], but never from a cache, because groups change by themselves.
    async fn current_groups(&self, cluster_anchor_id: &str) -> Result<Groups>;

    /// Checks that the labels and taints of these nodes fit into a group that also has this many of
    /// the user's tags. The error is a sentence.
    fn check_node_template(
        &self,
        template: &NodeTemplate,
        user_tags: usize,
    ) -> std::result::Result<(), String>;

    /// Creates or updates a group. Existing machines stay as they are, and the group keeps room for
    /// them even above [`GroupSize::max`]: the caller detaches the surplus ones, and calls this
    /// again.
    async fn apply_group(&self, cluster: &ClusterRef, spec: &GroupSpec) -> Result<()>;

    /// Returns the user data and the root disk of the machines that a group launches.
    async fn group_template(&self, group: &Group) -> Result<(Zeroizing<Vec<u8>>, RootDisk)>;

    /// Returns the group's last attempt to launch a machine, if it has failed.
    async fn launch_failure(&self, group: &Group) -> Result<Option<LaunchFailure>>;

    /// Takes running machines out of a group. They become [`Groups::detached`], and the caller
    /// terminates them. Skips machines that have left the group in the meantime.
    async fn detach_machines(
        &self,
        group: &Group,
        machine_ids: &[String],
        replacement: Replacement,
    ) -> Result<()>;

    /// Returns a detached machine to its group, which grows by one, even above [`GroupSize::max`].
    /// Requires the capability `reattaches_machines`.
    async fn attach_machine(&self, group: &Group, machine_id: &str) -> Result<()>;

    /// Prepares the deletion of a group: it can shrink to no machines, and no autoscaler uses it.
    async fn close_group(&self, group: &Group) -> Result<()>;

    /// Deletes all groups of a cluster with their machines, except for those with these pools and
    /// zones.
    async fn delete_groups_except(
        &self,
        cluster: &ClusterRef,
        kept: &BTreeSet<(String, String)>,
    ) -> Result<()>;
}

/// Desired state of a group. A cluster has one group per pool and zone of `machine`.
#[derive(Clone)]
pub struct GroupSpec {
    /// What the group launches. `index` and `replaces` have no effect.
    pub machine: MachineSpec,
    /// Identifies what a running machine cannot change. New machines report it as
    /// [`GroupMachine::revision`].
    pub revision: String,
    /// All zones of the pool.
    pub pool_zones: Vec<String>,
    /// The machine types to choose from, starting with that of `machine`.
    pub machine_types: Vec<String>,
    /// Limits of the number of machines.
    pub size: GroupSize,
    /// Number of machines of a new group.
    pub initial_size: u32,
    /// Set if the group uses spot machines.
    pub spot: Option<Spot>,
    /// Set if the cluster autoscaler resizes the group.
    pub node_template: Option<NodeTemplate>,
    /// Target groups that the machines are registered with.
    pub target_group_ids: Vec<String>,
    /// The role with which the cloud launches machines. `None` for its default.
    pub role: Option<String>,
}

/// Limits of the number of machines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupSize {
    /// Minimum.
    pub min: u32,
    /// Maximum.
    pub max: u32,
}

/// How a group uses spot machines.
#[derive(Clone, Debug)]
pub struct Spot {
    /// Number of on-demand machines before the first spot machine.
    pub on_demand_base: u32,
    /// Maximum price per hour, as a decimal number. `None` for the on-demand price.
    pub max_price: Option<String>,
}

impl PartialEq for Spot {
    /// Compares prices as numbers: `0.10` is `0.1`.
    fn eq(&self, other: &Self) -> bool {
        let price = |spot: &Self| {
            spot.max_price
                .as_ref()
                .and_then(|text| text.parse::<f64>().ok())
                .map(f64::to_bits)
        };
        self.on_demand_base == other.on_demand_base && price(self) == price(other)
    }
}

/// What the cluster autoscaler must know about the nodes of an empty group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeTemplate {
    /// Kubernetes labels.
    pub labels: BTreeMap<String, String>,
    /// Kubernetes taints, as `KEY=VALUE:EFFECT` or `KEY:EFFECT`.
    pub taints: Vec<String>,
}

/// The groups of a cluster.
#[derive(Clone, Debug, Default)]
pub struct Groups {
    /// Sorted by pool and zone.
    pub groups: Vec<Group>,
    /// Machines that [`GroupApi::detach_machines`] has taken out of their group, and that still
    /// exist.
    pub detached: Vec<GroupMachine>,
    /// Private addresses of all existing machines that come from a group, also of copies and of
    /// those that someone else has detached.
    pub addresses: BTreeSet<Ipv4Addr>,
}

impl Groups {
    /// Returns the groups of a pool.
    pub fn of_pool<'g>(&'g self, pool: &'g str) -> impl Iterator<Item = &'g Group> {
        self.groups.iter().filter(move |group| group.pool == pool)
    }
}

/// Actual state of a group.
#[derive(Clone, Debug)]
pub struct Group {
    /// The cloud's name.
    pub id: String,
    /// Name of the worker pool.
    pub pool: String,
    /// Zone.
    pub zone: String,
    /// All zones of the pool.
    pub pool_zones: Vec<String>,
    /// [`GroupSpec::revision`] of new machines.
    pub revision: String,
    /// Image of new machines.
    pub image_id: String,
    /// The machine types to choose from.
    pub machine_types: Vec<String>,
    /// Limits of the number of machines.
    pub size: GroupSize,
    /// The number of machines that the cloud maintains.
    pub desired: u32,
    /// Set if the group uses spot machines.
    pub spot: Option<Spot>,
    /// Whether the cluster autoscaler finds the group.
    pub is_autoscaled: bool,
    /// Target groups that the machines are registered with.
    pub target_group_ids: Vec<String>,
    /// The role with which the cloud launches machines. `None` for its default.
    pub role: Option<String>,
    /// The machines that count towards `desired`, sorted by ID.
    pub machines: Vec<GroupMachine>,
    /// Number of machines that load balancers still drain before they are [`Groups::detached`].
    pub detaching: usize,
}

/// A machine that a group has launched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupMachine {
    /// The cloud's ID.
    pub id: String,
    /// Name of the worker pool.
    pub pool: String,
    /// The cloud's name of the machine type.
    pub machine_type: String,
    /// [`GroupSpec::revision`] at its launch.
    pub revision: String,
    /// Private IP address.
    pub private_ip: Option<Ipv4Addr>,
    /// Whether its launch is complete, so that it can be detached.
    pub is_in_service: bool,
}

/// What a group does when machines are detached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replacement {
    /// It launches others.
    Launch,
    /// It shrinks.
    None,
}

/// A failed attempt to launch a machine.
#[derive(Clone, Debug)]
pub struct LaunchFailure {
    /// Identifies the attempt. The cloud tries again by itself.
    pub id: String,
    /// The cause, in the cloud's words.
    pub cause: String,
    /// The cause with the next step, for an apply that stops.
    pub error: Error,
    /// Whether the cause usually ends by itself, because an earlier change is not visible
    /// everywhere yet.
    pub is_temporary: bool,
}
