//! Configuration of the cloud.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use ipnet::Ipv4Net;
use test_support::versions::{PREVIOUS_TALOS, TALOS};

/// AWS regions of all partitions. A test compares them with the provider's.
pub const REGIONS: &[&str] = &[
    "af-south-1",
    "ap-east-1",
    "ap-east-2",
    "ap-northeast-1",
    "ap-northeast-2",
    "ap-northeast-3",
    "ap-south-1",
    "ap-south-2",
    "ap-southeast-1",
    "ap-southeast-2",
    "ap-southeast-3",
    "ap-southeast-4",
    "ap-southeast-5",
    "ap-southeast-6",
    "ap-southeast-7",
    "ca-central-1",
    "ca-west-1",
    "cn-north-1",
    "cn-northwest-1",
    "eu-central-1",
    "eu-central-2",
    "eu-north-1",
    "eu-south-1",
    "eu-south-2",
    "eu-west-1",
    "eu-west-2",
    "eu-west-3",
    "eusc-de-east-1",
    "il-central-1",
    "me-central-1",
    "me-south-1",
    "mx-central-1",
    "sa-east-1",
    "us-east-1",
    "us-east-2",
    "us-gov-east-1",
    "us-gov-west-1",
    "us-west-1",
    "us-west-2",
];

/// Configuration of the cloud.
#[derive(Clone, Debug)]
pub struct Config {
    /// Regions with Talos images. Other regions have no images.
    pub regions: Vec<String>,
    /// Network that contains all VPCs. `None` allows any.
    pub vpc_network: Option<Ipv4Net>,
    /// Versions of the Talos images, such as `v1.13.9`.
    pub talos_versions: Vec<String>,
    /// Accepted access keys. The first one belongs to the sandbox's own account.
    pub credentials: Vec<Credentials>,
    /// Existing hosted zones, without the final dot.
    pub dns_zones: Vec<String>,
    /// Load balancers use the addresses after this one.
    pub load_balancer_base: Ipv4Addr,
    /// Difference between the second octets of an instance's public and private addresses.
    pub public_octet_offset: u8,
    /// Loopback port of the API. 0 selects a free port.
    pub port: u16,
    /// Two zones that have swapped names: AWS maps names to zones differently in each account.
    pub swapped_zones: Option<(String, String)>,
    /// Whether the account encrypts new disks and snapshots by default.
    pub encrypts_disks: bool,
    /// Durations and delays.
    pub timing: Timing,
}

impl Default for Config {
    fn default() -> Self {
        // Tests are about the behavior of these versions.
        let mut talos_versions = BTreeSet::from(["v1.8.0", "v1.12.0", "v1.13.9", "v1.14.1"]);
        talos_versions.extend([PREVIOUS_TALOS, TALOS]);
        Self {
            regions: REGIONS.iter().map(|region| (*region).to_owned()).collect(),
            vpc_network: None,
            talos_versions: talos_versions.into_iter().map(str::to_owned).collect(),
            credentials: vec![
                Credentials::new("AKIASANDBOXSANDBOX00", "123456789012"),
                Credentials::new("AKIASANDBOXOTHER0000", "210987654321"),
            ],
            dns_zones: vec!["inferadb.com".to_owned()],
            load_balancer_base: Ipv4Addr::new(127, 200, 0, 0),
            public_octet_offset: 100,
            port: 0,
            swapped_zones: None,
            encrypts_disks: false,
            timing: Timing::default(),
        }
    }
}

/// An access key with its account. Signatures are not verified, so any secret key works.
#[derive(Clone, Debug)]
pub struct Credentials {
    /// Access key ID.
    pub access_key_id: String,
    /// Account ID of twelve digits.
    pub account: String,
}

impl Credentials {
    /// Creates an access key for an account.
    pub fn new(access_key_id: &str, account: &str) -> Self {
        Self {
            access_key_id: access_key_id.to_owned(),
            account: account.to_owned(),
        }
    }
}

/// Durations and delays. The defaults are short but not zero, so that code fails if it does not
/// wait.
#[derive(Clone, Debug)]
pub struct Timing {
    /// Added to every call.
    pub latency: Duration,
    /// Until new EC2 resources and load balancers appear in Describe calls.
    pub visible_after: Duration,
    /// Whether calls that change something fail for resources that are not visible yet, like
    /// Describe calls.
    pub delays_writes: bool,
    /// Until changed EC2 tags appear.
    pub tags_after: Duration,
    /// Until other services accept a new IAM role.
    pub role_usable_after: Duration,
    /// Until a role can be deleted after its policies.
    pub role_deletable_after: Duration,
    /// Until replication accepts a bucket after its versioning was enabled.
    pub replicable_after: Duration,
    /// From `pending` to `running`.
    pub instance_pending: Duration,
    /// From `running` until the public address appears.
    pub public_address_after: Duration,
    /// From `shutting-down` to `terminated`.
    pub instance_shutdown: Duration,
    /// From `pending` to `available` for NAT gateways.
    pub nat_gateway_pending: Duration,
    /// From `deleting` to `deleted` for NAT gateways and VPC endpoints.
    pub gateway_deletion: Duration,
    /// How long a deleted NAT gateway keeps its Elastic IP address.
    pub address_remains: Duration,
    /// From `provisioning` to `active`.
    pub load_balancer_provisioning: Duration,
    /// How long a new listener refuses connections, from the first one that has a healthy target.
    pub balancer_delay: Duration,
    /// How long the network interfaces of a deleted load balancer exist.
    pub load_balancer_interfaces_remain: Duration,
    /// Between health checks. Replaces the interval of the target group.
    pub health_check_interval: Duration,
    /// Maximum deregistration delay.
    pub deregistration: Duration,
    /// Until a DNS change is `INSYNC`.
    pub dns_change: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        Self {
            latency: Duration::ZERO,
            visible_after: Duration::from_millis(150),
            delays_writes: false,
            tags_after: Duration::from_millis(100),
            role_usable_after: Duration::from_millis(500),
            role_deletable_after: Duration::from_millis(300),
            replicable_after: Duration::from_millis(200),
            instance_pending: Duration::from_millis(300),
            public_address_after: Duration::from_millis(400),
            instance_shutdown: Duration::from_millis(300),
            nat_gateway_pending: Duration::from_millis(400),
            gateway_deletion: Duration::from_millis(300),
            address_remains: Duration::from_millis(200),
            load_balancer_provisioning: Duration::from_millis(500),
            balancer_delay: Duration::ZERO,
            load_balancer_interfaces_remain: Duration::from_millis(500),
            health_check_interval: Duration::from_millis(200),
            deregistration: Duration::from_secs(1),
            dns_change: Duration::from_millis(300),
        }
    }
}
