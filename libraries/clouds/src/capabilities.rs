//! Which features a cloud supports. The plan refuses the attributes of the others.

/// Whether a cloud supports a feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Support {
    /// The cloud supports the feature.
    Supported,
    /// The cloud does not support the feature. The reason is a sentence for the user.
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
    /// Machines that the provider creates and replaces. Without them, the user lists existing ones.
    pub new_machines: Support,
    /// Networks and load balancers that the provider creates.
    pub load_balancers: Support,
    /// Backup stores.
    pub backup_stores: Support,
    /// Public DNS zones with records.
    pub dns: Support,
    /// DNS records with failover and health checks.
    pub dns_failover: Support,
    /// Firewall rules for load balancers.
    pub firewall: Support,
    /// Load balancers without a public address that refuse clients in their own network.
    pub internal_firewall: Support,
    /// Different allowed CIDR blocks for the Kubernetes API and the Talos API.
    pub separate_api_firewalls: Support,
    /// Backup stores with TLS, versioning and lifecycle rules.
    pub durable_backups: Support,
    /// Locks that keep versions of backups from being deleted.
    pub backup_locks: Support,
    /// Locks that nobody can bypass.
    pub compliance_locks: Support,
    /// Backup stores that outlive their region.
    pub kept_backups: Support,
    /// An archive storage class for backups.
    pub backup_archive: Support,
    /// Replicas of backup stores in a second region.
    pub backup_replicas: Support,
    /// One bucket that keeps its objects in two regions.
    pub dual_region_backups: Support,
    /// Buckets that check their owner, refuse connections without TLS, and have settings for
    /// encryption.
    pub bucket_security: Support,
    /// Regions in networks that the provider has not created.
    pub existing_networks: Support,
    /// Regions with several availability zones.
    pub zones: Support,
    /// Regions whose machines have no public addresses.
    pub private_topology: Support,
    /// Load balancer ports that are published on a host.
    pub published_ports: Support,
    /// Ingress load balancers that send the addresses of clients with the PROXY protocol.
    pub proxy_protocol: Support,
    /// Ingress load balancers with a size and an idle timeout.
    pub ingress_sizing: Support,
    /// Secrets of clusters that are in the cloud, and not in the state.
    pub cluster_secrets: Support,
    /// System extensions of Talos.
    pub extensions: Support,
    /// Spot and autoscaling pools.
    pub groups: Support,
    /// A maximum price for spot machines.
    pub spot_max_price: Support,
    /// On-demand machines in spot pools.
    pub spot_on_demand_base: Support,
    /// Several machine types in one spot pool.
    pub spot_instance_types: Support,
    /// Root disks with a size and a type.
    pub root_disks: Support,
    /// Changes to the type of an existing root disk.
    pub disk_type_changes: Support,
    /// Talos' encryption of the disk that it is installed on.
    pub disk_encryption: Support,
    /// A cloud controller manager, volumes, and an issuer of service-account tokens.
    pub cloud_integration: Support,
    /// Enabling the integration on a running cluster.
    pub late_integration: Support,
    /// Kubelets that log in to the cloud's image registry as their machine.
    pub registry_credentials: Support,
    /// Whether upgrades and reboots must use `rebuild_machine` and `restart_machine`, because Talos
    /// cannot do them itself.
    pub rebuilds_machines: bool,
    /// Whether a machine that was detached from its group can return to it.
    pub reattaches_machines: bool,
}
