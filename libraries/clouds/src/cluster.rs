//! Clusters: firewall and API load balancer. The machines are in [`crate::MachineApi`].

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use clouds_macros::async_trait;
use ipnet::Ipv4Net;

use crate::{
    AnchorResource, ApplyContext, FirewallRules, IntegrationSpec, IntegrationState, Machine,
    MachineCopy, MachineRole, MachineStatus, OwnershipId, RegionState, Result, RootDisk, Scope,
    TokenIssuer, VolumePolicy,
};

/// Manages the objects of a cluster other than its machines.
#[async_trait]
pub trait ClusterApi: Send + Sync {
    /// Creates or updates the firewall, the API load balancer and the integration.
    async fn apply_cluster(
        &self,
        spec: &ClusterSpec,
        cx: &ApplyContext<'_, ClusterState>,
    ) -> Result<ClusterState>;

    /// Returns the cluster with this anchor, or `None`.
    async fn read_cluster(&self, anchor_id: &str) -> Result<Option<ClusterState>>;

    /// Returns [`ClusterState::api_address`] without a call that the outage of a zone can fail.
    /// `None` without a load balancer, and on clouds whose machines have no API of their own.
    async fn api_address(&self, _anchor: &AnchorResource) -> Result<Option<String>> {
        Ok(None)
    }

    /// Returns the differences from `spec` that [`ClusterState::drift`] leaves out, one sentence
    /// each. They take calls and permissions that only a refresh needs.
    async fn cluster_drift(
        &self,
        spec: &ClusterSpec,
        cluster: &ClusterState,
    ) -> Result<Vec<String>>;

    /// Returns what an import needs and [`ClusterApi::read_cluster`] leaves out, because it costs
    /// extra calls.
    async fn import_details(
        &self,
        cluster: &ClusterState,
        region: &RegionState,
    ) -> Result<ClusterImport>;

    /// Deletes a cluster: machines, groups, load balancer and firewall, and the load balancers that
    /// its controllers have created.
    async fn delete_cluster(
        &self,
        anchor_id: &str,
        ownership_id: &OwnershipId,
        volumes: VolumePolicy,
    ) -> Result<()>;

    /// Makes these machines the only targets of a cluster's API target groups.
    ///
    /// If the cloud drains removed targets, waits for that: the caller may terminate those machines
    /// next.
    async fn set_targets(&self, target_group_ids: &[String], machine_ids: &[String]) -> Result<()>;

    /// Registers `targets`, and deregisters the other machines of `own`. All other targets stay, so
    /// several clusters can share the target groups and call this at the same time. Waits for
    /// drains like [`ClusterApi::set_targets`].
    async fn set_own_targets(
        &self,
        target_group_ids: &[String],
        own: &[String],
        targets: &[String],
    ) -> Result<()>;

    /// Returns the machines that are registered in all of these target groups and are not draining,
    /// by ID. Includes those of groups and of other clusters. Never cached.
    async fn targets(&self, target_group_ids: &[String]) -> Result<BTreeMap<String, TargetHealth>>;

    /// Allows these public addresses of nodes or NAT gateways, and no others, to reach the
    /// Kubernetes API through the load balancer.
    ///
    /// They are not part of [`ClusterState::kubernetes_api_allowed_cidrs`]. Clouds whose nodes
    /// reach the load balancer privately have nothing to do.
    async fn allow_nodes(&self, cluster: &ClusterState, addresses: &[Ipv4Addr]) -> Result<()>;

    /// Allows or denies traffic from the region's ingress load balancer to the nodes.
    async fn allow_ingress(
        &self,
        cluster: &ClusterState,
        region: &RegionState,
        allow: bool,
    ) -> Result<()>;
}

/// Whether a load balancer sends traffic to a registered machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TargetHealth {
    /// It passes the health checks of all target groups. On a cloud that reports none, it runs.
    Healthy,
    /// It is stopped, fails a health check, or has not passed one yet.
    Unhealthy,
}

/// Compares the targets of the API load balancer with the control plane. A stopped node may be a
/// target or not.
pub fn api_target_drift(machines: &[Machine], targets: &[String]) -> Vec<String> {
    let control_plane = || {
        machines
            .iter()
            .filter(|machine| machine.role == MachineRole::ControlPlane)
    };
    let missing = control_plane()
        .filter(|machine| {
            machine.status == MachineStatus::Running && !targets.contains(&machine.id)
        })
        .map(|machine| {
            format!(
                "node `{}` is not a target of the API load balancer",
                machine.name()
            )
        });
    let foreign = targets
        .iter()
        .filter(|id| control_plane().all(|machine| machine.id != **id))
        .map(|id| format!("the API load balancer has the foreign target `{id}`"));
    missing.chain(foreign).collect()
}

/// Desired state of a cluster, without its machines.
#[derive(Clone, Debug, PartialEq)]
pub struct ClusterSpec {
    /// Environment and region.
    pub scope: Scope,
    /// Name of the cluster.
    pub name: String,
    /// Current state of the region that the cluster runs in.
    pub region: RegionState,
    /// Whether the API load balancer has a public address. A change replaces the load balancer.
    pub public_api: bool,
    /// CIDR blocks allowed to reach the Kubernetes API (port 6443).
    pub kubernetes_api_allowed_cidrs: Vec<Ipv4Net>,
    /// CIDR blocks allowed to reach the Talos API (port 50000).
    pub talos_api_allowed_cidrs: Vec<Ipv4Net>,
    /// Further inbound rules of the nodes.
    pub firewall_rules: FirewallRules,
    /// What lets the cluster's controllers use the cloud. `None` removes what an interrupted apply
    /// has created of it.
    pub integration: Option<IntegrationSpec>,
    /// The user's tags, set on every object besides the provider's own.
    pub tags: BTreeMap<String, String>,
}

/// Actual state of a cluster, without its machines. Missing parts are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterState {
    /// ID of the anchor: on AWS the nodes' security group, on DigitalOcean a file in Spaces, on
    /// Docker a volume.
    pub anchor_id: String,
    /// Firewall of the API load balancer, if that is an object of its own.
    pub api_firewall_id: String,
    /// ID of the API load balancer (on AWS the ARN).
    pub api_load_balancer_id: String,
    /// Whether that load balancer has a public address. `None` if it is missing, or on clouds
    /// without this choice.
    pub public_api: Option<bool>,
    /// DNS name or IP address of the Kubernetes API, with `:PORT` unless that is 6443. Empty until
    /// the load balancer exists.
    pub api_address: String,
    /// Address of the Kubernetes API for nodes in the same form, if they use another one.
    pub internal_api_address: Option<String>,
    /// `HOST:PORT` of the Talos API on the load balancer, unless it is port 50000 of `api_address`.
    pub talos_api_address: Option<String>,
    /// CIDR block of the private addresses of machines, on clouds where their interfaces also have
    /// other addresses.
    pub node_cidr: Option<Ipv4Net>,
    /// Memory in MiB of the host, if the machines are containers.
    pub host_memory_mib: Option<u64>,
    /// Target groups for control-plane nodes: port 6443, then 50000.
    pub api_target_group_ids: Vec<String>,
    /// CIDR blocks allowed to reach the Kubernetes API (port 6443), sorted.
    pub kubernetes_api_allowed_cidrs: Vec<Ipv4Net>,
    /// CIDR blocks allowed to reach the Talos API (port 50000), sorted.
    pub talos_api_allowed_cidrs: Vec<Ipv4Net>,
    /// Further inbound rules of the nodes, whoever has added them. Rules of other forms are drift.
    pub firewall_rules: FirewallRules,
    /// Whether the region's ingress load balancer can reach the nodes. Always true on clouds
    /// without a firewall.
    pub allows_ingress: bool,
    /// Issuer of the service-account tokens, if pods can assume roles.
    pub token_issuer: Option<TokenIssuer>,
    /// What lets the cluster's controllers use the cloud.
    pub integration: Option<IntegrationState>,
    /// The user's tags on the anchor.
    pub tags: BTreeMap<String, String>,
    /// Differences from what every cluster has, one sentence each, for example a missing load
    /// balancer. Set by reads.
    pub drift: Vec<String>,
    /// Machines with the tags of a node that this provider did not create, such as restored
    /// backups. Set by reads.
    pub copies: Vec<MachineCopy>,
    /// Foreign firewall rules that open the nodes and other instances too, so that no apply may
    /// disable them. Set by reads.
    pub shared_rules: Vec<String>,
}

impl ClusterState {
    /// Returns [`ClusterState::tags`] without the tag of the integration. Only a state knows
    /// whether the user has configured that one too.
    pub fn user_tags(&self) -> BTreeMap<String, String> {
        let mut tags = self.tags.clone();
        tags.retain(|key, _| {
            self.integration
                .as_ref()
                .is_none_or(|integration| integration.cluster_tag != *key)
        });
        tags
    }
}

/// Details that an import reads besides the state of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterImport {
    /// Current root disks by machine ID. Empty if the cloud has none.
    pub root_disks: BTreeMap<String, RootDisk>,
    /// Whether the workers are targets of the region's ingress load balancer.
    pub serves_ingress: bool,
    /// [`IntegrationSpec::permissions_boundary`].
    pub permissions_boundary: Option<String>,
}
