//! What a region without public nodes has on each cloud.

use clouds::ProviderType;

use super::region::Region;

/// The network of staging and production, on a cloud whose nodes need no public addresses.
#[derive(Clone, Copy, Debug)]
pub struct PrivateNetwork {
    /// How the nodes reach the internet.
    pub nat: Nat,
    /// The module with Tailscale's subnet routers.
    pub(crate) router_module: &'static str,
    /// The output of the module `region` with their subnets.
    pub(crate) router_subnets: &'static str,
    /// The module's default, and what a region without that type gets instead.
    router_machine_types: [&'static str; 2],
    /// The most characters of `ENVIRONMENT-REGION` that fit into the routers' names.
    pub(crate) max_router_name: usize,
}

/// A kind of NAT gateway.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Nat {
    /// It fails with its zone, so each zone can have one.
    Zonal,
    /// One serves all zones.
    Regional,
}

impl PrivateNetwork {
    /// Returns the routers' machine type, unless the region has the module's default.
    pub(crate) fn other_router_type(self, region: &Region) -> Option<&'static str> {
        let [default, other] = self.router_machine_types;
        let descriptor = region.cloud.descriptor();
        descriptor.lacks(&region.region, default).then_some(other)
    }

    pub(crate) fn router_type(self, region: &Region) -> &'static str {
        let [default, _] = self.router_machine_types;
        self.other_router_type(region).unwrap_or(default)
    }

    /// Returns `None` for a cloud on which all nodes have public addresses.
    pub const fn on(cloud: ProviderType) -> Option<Self> {
        match cloud {
            ProviderType::Aws => Some(Self {
                nat: Nat::Zonal,
                router_module: "tailscale-subnet-router",
                router_subnets: "public_subnet_ids",
                router_machine_types: ["t4g.micro", "m6g.medium"],
                max_router_name: 32,
            }),
            ProviderType::Gcp => Some(Self {
                nat: Nat::Regional,
                router_module: "gcp-subnet-router",
                router_subnets: "subnet_ids",
                router_machine_types: ["e2-micro"; 2],
                max_router_name: 27,
            }),
            ProviderType::DigitalOcean | ProviderType::Docker | ProviderType::Metal => None,
        }
    }
}
