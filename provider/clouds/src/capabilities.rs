//! Which features a cloud supports. The plan refuses the attributes of the others.

/// Whether a cloud supports a feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Support {
    /// It does.
    Supported,
    /// It does not. The reason is a sentence for the user.
    Unsupported(&'static str),
}

impl Support {
    /// Returns whether the feature is supported.
    pub const fn is_supported(self) -> bool {
        matches!(self, Self::Supported)
    }
}

/// Features that attributes of resources depend on.
#[derive(Debug)]
pub struct Capabilities {
    /// Public DNS zones with records.
    pub dns: Support,
    /// DNS records with failover and health checks.
    pub dns_failover: Support,
    /// Firewall rules for load balancers.
    pub firewall: Support,
    /// Different allowed CIDR blocks for the Kubernetes API and the Talos API.
    pub separate_api_firewalls: Support,
    /// Backup stores with TLS, versioning and lifecycle rules.
    pub durable_backups: Support,
    /// An archive storage class for backups.
    pub backup_archive: Support,
    /// Replicas of backup stores in a second region.
    pub backup_replicas: Support,
    /// Buckets that check their owner, refuse connections without TLS, and have settings for encryption.
    pub bucket_security: Support,
    /// Regions in networks that the provider has not created.
    pub existing_networks: Support,
    /// Regions whose machines have no public addresses.
    pub private_topology: Support,
    /// Load balancer ports that are published on a host.
    pub published_ports: Support,
    /// Ingress load balancers that send the addresses of clients with the PROXY protocol.
    pub proxy_protocol: Support,
    /// System extensions of Talos.
    pub extensions: Support,
    /// Spot and autoscaling pools.
    pub groups: Support,
    /// Root disks with a size and a type.
    pub root_disks: Support,
    /// A cloud controller manager, and roles for nodes and pods.
    pub cloud_integration: Support,
    /// Whether upgrades and reboots must use `rebuild_machine` and `restart_machine`, because Talos cannot do them itself.
    pub rebuilds_machines: bool,
}
