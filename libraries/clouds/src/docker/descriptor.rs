//! What is known about Docker without connecting to an engine.

use std::time::Duration;

use super::machine_types::kubelet_patch;
use crate::capabilities::{Capabilities, Support};
use crate::descriptor::{AccountIdFormat, Descriptor, TagRules};
use crate::{Alias, ProviderType};

/// The only region. It stands for the whole engine.
pub const REGION: &str = "local";
/// Prefixes of the labels that Docker's tools set.
pub const TOOL_PREFIXES: [&str; 2] = ["com.docker.", "desktop.docker."];

const MACHINE_TYPE_ALIASES: &[Alias] = &[
    ("small", "2cpu-2gib"),
    ("medium", "2cpu-4gib"),
    ("large", "4cpu-8gib"),
];

const NO_DNS: Support = Support::Unsupported("Docker has no public DNS.");
const NO_FIREWALL: Support = Support::Unsupported(
    "Docker publishes ports on the host, where everyone who can reach the host can use them.",
);
const NO_DURABLE_BACKUPS: Support = Support::Unsupported(
    "On Docker, a backup store is a container with one volume: it has no TLS, encryption, \
     versioning, lifecycle rules or replicas. Everyone who can use the Docker engine can read its \
     keys.",
);

const NO_GROUPS: Support = Support::Unsupported("A Docker engine does not launch nodes by itself.");

const NO_ROOT_DISKS: Support =
    Support::Unsupported("On Docker, nodes store their data in volumes without a size limit.");

/// Docker.
pub(crate) static DESCRIPTOR: Descriptor = Descriptor {
    provider_type: ProviderType::Docker,
    regions: &[REGION],
    region_aliases: &[(REGION, REGION)],
    machine_type_aliases: MACHINE_TYPE_ALIASES,
    missing_families: &[],
    disk_types: &[],
    boots_from: |_, _| true,
    key_region: |_| None,
    dns_region: None,
    capabilities: Capabilities {
        new_machines: Support::Supported,
        load_balancers: Support::Supported,
        backup_stores: Support::Supported,
        dns: NO_DNS,
        dns_failover: NO_DNS,
        firewall: NO_FIREWALL,
        internal_firewall: Support::Unsupported("Docker has no firewall."),
        separate_api_firewalls: NO_FIREWALL,
        durable_backups: NO_DURABLE_BACKUPS,
        backup_locks: NO_DURABLE_BACKUPS,
        compliance_locks: NO_DURABLE_BACKUPS,
        kept_backups: NO_DURABLE_BACKUPS,
        backup_archive: NO_DURABLE_BACKUPS,
        backup_replicas: NO_DURABLE_BACKUPS,
        dual_region_backups: NO_DURABLE_BACKUPS,
        bucket_security: Support::Unsupported(
            "On Docker, a bucket is a local directory, without an account or a KMS key.",
        ),
        existing_networks: Support::Unsupported(
            "On Docker, the provider creates a network for each region.",
        ),
        private_topology: Support::Unsupported(
            "On Docker, nodes have no public addresses, and load balancers publish ports on the \
             host.",
        ),
        published_ports: Support::Supported,
        proxy_protocol: Support::Unsupported(
            "Docker hides the addresses of clients that connect to a port on the host's loopback \
             address.",
        ),
        cluster_secrets: Support::Unsupported("A Docker engine has no secret store."),
        extensions: Support::Unsupported("Talos in containers has no system extensions."),
        groups: NO_GROUPS,
        root_disks: NO_ROOT_DISKS,
        disk_encryption: Support::Unsupported("Containers have no disks of their own."),
        cloud_integration: Support::Unsupported(
            "A Docker engine has no cloud controller manager and no IAM roles.",
        ),
        zones: Support::Unsupported("A Docker engine is one zone."),
        spot_max_price: NO_GROUPS,
        spot_on_demand_base: NO_GROUPS,
        spot_instance_types: NO_GROUPS,
        disk_type_changes: NO_ROOT_DISKS,
        late_integration: Support::Unsupported("A Docker engine has no cloud controller manager."),
        registry_credentials: Support::Unsupported(
            "Containers have no identity. Use image pull secrets.",
        ),
        ingress_sizing: Support::Unsupported("The load balancer is one container."),
        rebuilds_machines: true,
        reattaches_machines: false,
    },
    config_patches: |input| {
        let machine_type = DESCRIPTOR.machine_type(input.machine_type);
        vec![kubelet_patch(input, machine_type)]
    },
    has_several_addresses: false,
    needs_own_encryption: false,
    shows_user_data: false,
    bucket_region: |region| region,
    dual_region: None,
    list_command: |bucket, folder| format!("cd '{bucket}' && find {folder}* -type f"),
    tag_rules: Some(TagRules {
        max_count: usize::MAX,
        max_key_length: usize::MAX,
        max_value_length: usize::MAX,
        reserved_keys: &[],
        reserved_prefixes: &TOOL_PREFIXES,
        symbols: None,
        lower_case: false,
    }),
    account_id_format: AccountIdFormat {
        description: "the ID of a Docker engine",
        is_valid: is_engine_id,
    },
    ingress_ports: &[(80, 8080), (443, 8443)],
    firewall: None,
    ingress: None,
    health_checks: None,
    reserved_cidrs: &[],
    balancer_delay: Duration::ZERO,
    default_group_role: None,
    group_name: None,
    archive: None,
    talos_installer: None,
    cloud_controller: None,
};

/// `docker info` shows a UUID, or twelve groups of four characters on old engines.
fn is_engine_id(id: &str) -> bool {
    id.len() >= 36
        && id
            .bytes()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, b'-' | b':'))
}
