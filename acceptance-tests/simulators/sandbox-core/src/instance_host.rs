//! The interface between the cloud and the programs that run on its instances.

use std::collections::BTreeMap;
use std::fmt;
use std::net::Ipv4Addr;
use std::sync::Arc;

use futures_util::future::BoxFuture;

/// User data of an instance, without base64. Contains the cluster's keys, so `Debug` only shows its
/// size.
#[derive(Clone, PartialEq, Eq)]
pub struct UserData(Arc<[u8]>);

impl UserData {
    /// Wraps the bytes.
    pub fn new(bytes: impl Into<Arc<[u8]>>) -> Self {
        Self(bytes.into())
    }

    /// Returns the bytes, which may be gzipped.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Debug for UserData {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "UserData({} bytes)", self.0.len())
    }
}

/// The cloud that an instance runs on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Platform {
    /// Instances have only their private address on an interface.
    Aws,
    /// Instances have an anchor address and their public address on the first interface, and their
    /// private one on the second.
    DigitalOcean,
    /// Like on AWS, the public address is on no interface.
    Gcp,
    /// No cloud: a machine with one address.
    Metal,
}

impl Platform {
    /// Returns Talos' name.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Aws => "aws",
            Self::DigitalOcean => "digital-ocean",
            Self::Gcp => "gcp",
            Self::Metal => "metal",
        }
    }
}

/// A new instance.
#[derive(Clone, Debug)]
pub struct Instance {
    /// The cloud.
    pub platform: Platform,
    /// `i-0123456789abcdef0`.
    pub instance_id: String,
    /// Address in the subnet.
    pub private_ip: Ipv4Addr,
    /// Public address.
    pub public_ip: Option<Ipv4Addr>,
    /// Hostname in the instance metadata, such as `ip-127-10-0-4.ec2.internal`.
    pub private_dns_name: String,
    /// User data. Empty if there is none.
    pub user_data: UserData,
    /// `ami-…`.
    pub image_id: String,
    /// Name of the image.
    pub image_name: String,
    /// Version of Talos in the image, such as `v1.13.9`.
    pub talos_version: Option<String>,
    /// Schematic of an image that was registered from a disk image of the Image Factory.
    pub schematic: Option<String>,
    /// `us-east-1`.
    pub region: String,
    /// `us-east-1a`.
    pub zone: String,
    /// `m6i.large`.
    pub instance_type: String,
    /// Whether it is a spot instance.
    pub spot: bool,
    /// Hop limit of responses from the metadata service. With 1, pods do not get them.
    pub metadata_hop_limit: u8,
    /// Instance profile or service account, whose credentials are in the instance metadata.
    pub instance_profile: Option<String>,
    /// Tags at launch.
    pub tags: BTreeMap<String, String>,
}

/// An address on a link of an instance.
pub(crate) struct LinkAddress {
    pub(crate) link: &'static str,
    pub(crate) address: Ipv4Addr,
    pub(crate) scope: &'static str,
}

impl Instance {
    /// Returns the addresses in the order of Linux, which lists those with link scope first. The
    /// default route is on the first link.
    pub(crate) fn addresses(&self) -> Vec<LinkAddress> {
        let on = |link, address, scope| LinkAddress {
            link,
            address,
            scope,
        };
        match (self.platform, self.public_ip) {
            // No other node reaches the anchor address (siderolabs/talos#6760).
            (Platform::DigitalOcean, Some(public)) => vec![
                on("eth0", Ipv4Addr::new(10, 10, 0, 5), "link"),
                on("eth0", public, "global"),
                on("eth1", self.private_ip, "global"),
            ],
            _ => vec![on("eth0", self.private_ip, "global")],
        }
    }

    /// Returns the address that Flannel v0.28 takes (`pkg/ipmatch/match.go`): the first one of the
    /// default route's link, whatever its scope, unless an argument selects another link.
    pub(crate) fn flannel_address(&self, arguments: &[String]) -> Option<Ipv4Addr> {
        let value = |name: &str| arguments.iter().find_map(|it| it.strip_prefix(name));
        let towards = value("--iface-can-reach=").and_then(|it| it.parse::<Ipv4Addr>().ok());
        // The sandbox's networks are within one /16.
        if towards.is_some_and(|it| it.octets()[..2] == self.private_ip.octets()[..2]) {
            return Some(self.private_ip);
        }
        let link = value("--iface=").unwrap_or("eth0");
        let first = self.addresses().into_iter().find(|it| it.link == link);
        first.map(|it| it.address)
    }

    /// Returns the address at which Cilium v1.20 serves node ports to the private network. It takes
    /// the private address of each link in `devices`, by default of every link, and skips link scope
    /// (`pkg/datapath/tables/node_address.go`).
    pub(crate) fn cilium_node_port_address(&self, devices: &str) -> Option<Ipv4Addr> {
        let is_selected = |link: &str| {
            let matches = |name: &str| match name.strip_suffix('+') {
                Some(start) => link.starts_with(start),
                None => link == name,
            };
            devices.is_empty() || devices.split([' ', ',']).any(matches)
        };
        let mut served = self.addresses();
        served.retain(|it| it.scope == "global" && is_selected(it.link));
        let private = served.iter().find(|it| it.address == self.private_ip);
        private.or(served.first()).map(|it| it.address)
    }

    /// Returns the address that the kubelet or etcd chooses if its config has these subnets: the
    /// first one that fits.
    pub(crate) fn address_in(&self, subnets: &[ipnet::Ipv4Net]) -> Ipv4Addr {
        let fits = |address: &Ipv4Addr| {
            subnets.is_empty() || subnets.iter().any(|subnet| subnet.contains(address))
        };
        let public = self
            .public_ip
            .filter(|_| self.platform == Platform::DigitalOcean);
        public
            .filter(|public| fits(public) || !fits(&self.private_ip))
            .unwrap_or(self.private_ip)
    }
}

/// Runs the instances of a cloud, which calls it in the order of events on an instance.
pub trait InstanceHost: Send + Sync {
    /// Called when a new instance is powered on, before it is `running`. Must neither block nor
    /// call the cloud.
    fn started(&self, instance: Instance);

    /// Called when an instance is stopped. It keeps its disks.
    fn stopped(&self, instance_id: &str);

    /// Called when a stopped instance is started again, with its new public address.
    fn restarted(&self, instance_id: &str, public_ip: Option<Ipv4Addr>);

    /// Called when an instance gets another instance profile, or loses it.
    fn profile_changed(&self, _instance_id: &str, _instance_profile: Option<String>) {}

    /// Called when the user data changes. A node that has not read it yet gets the new one.
    fn user_data_changed(&self, _instance_id: &str, _user_data: UserData) {}

    /// Called when an instance is terminated. It is `terminated` once the future completes, when
    /// its addresses must be free.
    fn terminated(&self, instance_id: &str) -> BoxFuture<'static, ()>;
}

/// Runs nothing: nobody listens on the addresses of the instances.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoHost;

impl InstanceHost for NoHost {
    fn started(&self, _instance: Instance) {}

    fn stopped(&self, _instance_id: &str) {}

    fn restarted(&self, _instance_id: &str, _public_ip: Option<Ipv4Addr>) {}

    fn terminated(&self, _instance_id: &str) -> BoxFuture<'static, ()> {
        Box::pin(std::future::ready(()))
    }
}
