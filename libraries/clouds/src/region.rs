//! Regions: network, ingress load balancer and DNS records.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use clouds_macros::async_trait;
use ipnet::Ipv4Net;

use crate::dns::{DnsSpec, DnsState};
use crate::{AnchorResource, ApplyContext, Error, OwnershipId, Result, Scope};

/// Manages regions.
#[async_trait]
pub trait RegionApi: Send + Sync {
    /// Lists the zones that machines can run in, sorted.
    async fn zones(&self) -> Result<Vec<String>>;

    /// Lists ID and CIDR block of every network in this cloud region, whoever created it, to check
    /// for overlaps.
    async fn networks(&self) -> Result<Vec<(String, Ipv4Net)>>;

    /// Creates or updates a region.
    async fn apply_region(
        &self,
        spec: &RegionSpec,
        cx: &ApplyContext<'_, RegionState>,
    ) -> Result<RegionState>;

    /// Returns the region with this anchor, or `None`.
    async fn read_region(&self, anchor_id: &str) -> Result<Option<RegionState>>;

    /// Deletes a region. Its clusters and backup stores must be deleted first.
    async fn delete_region(&self, anchor_id: &str, ownership_id: &OwnershipId) -> Result<()>;
}

/// Inspects networks that the provider has not created.
#[async_trait]
pub trait ExistingNetworkApi: Send + Sync {
    /// Checks whether a new region can use an existing network.
    async fn check_network(
        &self,
        network: &ExistingNetwork,
        topology: Topology,
    ) -> Result<NetworkCheck>;

    /// Returns the free addresses of the subnets for machines by zone. Empty unless the region is
    /// in an existing network.
    async fn free_subnet_addresses(
        &self,
        region: &AnchorResource,
    ) -> Result<BTreeMap<String, usize>>;
}

/// How the machines of a region reach the internet, and are reached.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Topology {
    /// Machines have public addresses.
    #[default]
    Public,
    /// Machines have private addresses only, and reach the internet through NAT gateways.
    Private,
}

impl Topology {
    /// All values.
    pub const ALL: [Self; 2] = [Self::Public, Self::Private];

    /// Returns `public` or `private`, as in tags and in the Terraform state.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Public => "public",
            Self::Private => "private",
        }
    }

    /// Returns the topology with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|topology| topology.as_str() == name)
    }
}

/// Desired state of a region.
#[derive(Clone, Debug, PartialEq)]
pub struct RegionSpec {
    /// Environment and name.
    pub scope: Scope,
    /// The network to create or to use.
    pub network: NetworkSpec,
    /// Whether machines have public addresses. An existing region keeps its topology.
    pub topology: Topology,
    /// Whether a private region has one NAT gateway for all zones instead of one in each.
    pub single_nat_gateway: bool,
    /// Whether the ingress load balancer has a public address. A change replaces the load balancer.
    pub public_ingress: bool,
    /// Zones that get a subnet in a new network. If empty, the zones of the existing subnets, and
    /// others until there are three.
    pub zones: Vec<String>,
    /// CIDR blocks allowed to reach ports 80 and 443 of the ingress load balancer.
    pub ingress_allowed_cidrs: Vec<Ipv4Net>,
    /// Whether the ingress load balancer sends the addresses of clients with the PROXY protocol.
    pub ingress_proxy_protocol: bool,
    /// For clouds whose load balancers have these settings.
    pub ingress_sizing: BalancerSizing,
    /// DNS records of the ingress load balancer, each with its own name.
    pub dns: Vec<DnsSpec>,
    /// Host ports by load balancer port (80, 443), for clouds that publish them on a host.
    pub ports: BTreeMap<u16, u16>,
    /// The user's tags, set on every object besides the provider's own.
    pub tags: BTreeMap<String, String>,
}

/// The size and the idle timeout of a load balancer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BalancerSizing {
    /// Number of its nodes.
    pub size_unit: u32,
    /// When it closes an idle connection.
    pub idle_timeout_seconds: u32,
}

impl Default for BalancerSizing {
    /// The longest timeout, because watches and gRPC streams are often idle.
    fn default() -> Self {
        Self {
            size_unit: 1,
            idle_timeout_seconds: 600,
        }
    }
}

/// The network of a region.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NetworkSpec {
    /// A new network with this CIDR block. It belongs to the region.
    New(Ipv4Net),
    /// An existing network. The region changes nothing in it.
    Existing(ExistingNetwork),
}

/// A network that does not belong to the region.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExistingNetwork {
    /// The cloud's ID.
    pub id: String,
    /// ID of the subnet to use in each zone.
    pub subnet_ids: BTreeMap<String, String>,
    /// ID of the subnet for public load balancers in each zone, for private regions that have any.
    pub public_subnet_ids: BTreeMap<String, String>,
}

/// Returns the error of clouds that create the network of each region.
pub fn existing_network_unsupported(id: &str) -> Error {
    Error::Unsupported {
        feature: format!("existing network `{id}`"),
        message: "set a CIDR block for a new network".to_owned(),
    }
}

/// Result of [`ExistingNetworkApi::check_network`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetworkCheck {
    /// CIDR block of the network, if it exists.
    pub cidr: Option<Ipv4Net>,
    /// Free addresses of the subnets for machines by zone.
    pub free_addresses: BTreeMap<String, usize>,
    /// What prevents a region from using it.
    pub problems: Vec<NetworkProblem>,
}

/// A reason why a region cannot use an existing network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkProblem {
    /// Zone of the subnet that has the problem. `None` for the network itself.
    pub zone: Option<String>,
    /// Whether the subnet is one of [`ExistingNetwork::public_subnet_ids`].
    pub in_public_subnet: bool,
    /// The problem, without a full stop.
    pub summary: String,
    /// Cause and next step, in sentences.
    pub detail: String,
}

/// Actual state of a region. Missing parts are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RegionState {
    /// ID of the anchor: the network, or in an existing network the security group of the ingress
    /// load balancer.
    pub anchor_id: String,
    /// ID of the network.
    pub network_id: String,
    /// Whether the network existed before the region. The region then does not own it.
    pub in_existing_network: bool,
    /// CIDR block of the network.
    pub cidr: Option<Ipv4Net>,
    /// Whether machines have public addresses.
    pub topology: Topology,
    /// One subnet for machines per zone, sorted by zone.
    pub subnets: Vec<Subnet>,
    /// Subnets for public load balancers in a private region, sorted by zone. In a public one, they
    /// use the subnets of the machines.
    pub public_subnets: Vec<Subnet>,
    /// Whether a private region has one NAT gateway for all zones.
    pub single_nat_gateway: bool,
    /// Public addresses of the region's NAT gateways, sorted.
    pub nat_addresses: Vec<Ipv4Addr>,
    /// The ingress load balancer.
    pub ingress: Option<IngressState>,
    /// The DNS records, in any order.
    pub dns: Vec<DnsState>,
    /// The user's tags on the anchor.
    pub tags: BTreeMap<String, String>,
    /// Differences from what every region has, one sentence each, for example a missing load
    /// balancer. Set by reads.
    pub drift: Vec<String>,
}

impl RegionState {
    /// Returns the subnets for a load balancer.
    pub fn balancer_subnets(&self, public: bool) -> &[Subnet] {
        if public && self.topology == Topology::Private {
            &self.public_subnets
        } else {
            &self.subnets
        }
    }
}

/// A subnet in one zone. One that spans zones is listed for each of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subnet {
    /// The cloud's ID.
    pub id: String,
    /// Zone.
    pub zone: String,
    /// CIDR block within the network.
    pub cidr: Ipv4Net,
}

/// The ingress load balancer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IngressState {
    /// The cloud's ID (on AWS the ARN).
    pub id: String,
    /// Whether the address is public.
    pub public: bool,
    /// DNS name or IP address.
    pub address: String,
    /// Firewall of the load balancer, if that is an object of its own.
    pub firewall_id: String,
    /// Target groups for worker nodes: port 80 to node port 30080, then 443 to 30443.
    pub target_group_ids: Vec<String>,
    /// CIDR blocks allowed to reach both port 80 and port 443, sorted.
    pub allowed_cidrs: Vec<Ipv4Net>,
    /// Whether any port sends the PROXY protocol.
    pub proxy_protocol: bool,
    /// `None` on clouds without these settings.
    pub sizing: Option<BalancerSizing>,
    /// Host ports by load balancer port.
    pub ports: BTreeMap<u16, u16>,
}
