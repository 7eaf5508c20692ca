//! What is known about machines that already exist.

use std::time::Duration;

use crate::{AccountIdFormat, Capabilities, Descriptor, ProviderType, Support, TalosInstaller};

/// The only region, and the only zone.
pub const REGION: &str = "local";

/// Stands for the account, which does not exist.
pub const ACCOUNT: &str = "metal";

const LISTED: Support = Support::Unsupported(
    "The provider creates no machines there. List existing ones in `machine` blocks.",
);
const NO_NETWORK: Support = Support::Unsupported(
    "The provider creates no network, load balancer or DNS record for existing machines.",
);
const NO_FIREWALL: Support =
    Support::Unsupported("Configure the firewall of Talos with `config_patches` instead.");
const NO_BACKUPS: Support = Support::Unsupported(
    "The provider creates no buckets for existing machines. Use a bucket of your own.",
);
const NO_ROOT_DISKS: Support =
    Support::Unsupported("Existing machines have their disks. Select one with `install_disk`.");
const NO_INTEGRATION: Support =
    Support::Unsupported("The provider knows no cloud that existing machines could use.");

/// Machines that already exist.
pub(crate) static DESCRIPTOR: Descriptor = Descriptor {
    provider_type: ProviderType::Metal,
    regions: &[REGION],
    region_aliases: &[(REGION, REGION)],
    machine_type_aliases: &[],
    missing_families: &[],
    disk_types: &[],
    boots_from: |_, _| true,
    key_region: |_| None,
    dns_region: None,
    capabilities: Capabilities {
        dns: NO_NETWORK,
        dns_failover: NO_NETWORK,
        firewall: NO_FIREWALL,
        internal_firewall: NO_FIREWALL,
        separate_api_firewalls: NO_FIREWALL,
        durable_backups: NO_BACKUPS,
        backup_locks: NO_BACKUPS,
        compliance_locks: NO_BACKUPS,
        kept_backups: NO_BACKUPS,
        backup_archive: NO_BACKUPS,
        backup_replicas: NO_BACKUPS,
        dual_region_backups: NO_BACKUPS,
        bucket_security: Support::Unsupported(
            "The provider encrypts the secrets in a bucket itself.",
        ),
        existing_networks: NO_NETWORK,
        zones: Support::Unsupported(
            "Set the label `topology.kubernetes.io/zone` with a patch for each machine.",
        ),
        private_topology: NO_NETWORK,
        published_ports: NO_NETWORK,
        proxy_protocol: NO_NETWORK,
        ingress_sizing: NO_NETWORK,
        cluster_secrets: Support::Supported,
        extensions: Support::Supported,
        groups: LISTED,
        spot_max_price: LISTED,
        spot_on_demand_base: LISTED,
        spot_instance_types: LISTED,
        root_disks: NO_ROOT_DISKS,
        disk_type_changes: NO_ROOT_DISKS,
        disk_encryption: Support::Supported,
        cloud_integration: NO_INTEGRATION,
        late_integration: NO_INTEGRATION,
        registry_credentials: NO_INTEGRATION,
        new_machines: LISTED,
        load_balancers: NO_NETWORK,
        backup_stores: NO_BACKUPS,

        rebuilds_machines: false,
        reattaches_machines: false,
    },
    config_patches: |input| input.select_addresses(),
    has_several_addresses: true,
    needs_own_encryption: true,
    shows_user_data: false,
    bucket_region: |region| region,
    dual_region: None,
    list_command,
    tag_rules: None,
    account_id_format: AccountIdFormat {
        description: "`metal` for existing machines",
        is_valid: |id| id == ACCOUNT,
    },
    ingress_ports: &[],
    firewall: None,
    ingress: None,
    health_checks: None,
    reserved_cidrs: &[],
    balancer_delay: Duration::ZERO,
    default_group_role: None,
    group_name: None,
    archive: None,
    // Each machine says which platform it has.
    talos_installer: Some(TalosInstaller {
        platform: "metal",
        image_format: "raw.zst",
        has_published_images: true,
        official_schematic: "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba",
        official_extensions: &[],
    }),
    cloud_controller: None,
};

fn list_command(bucket: &str, folder: &str) -> String {
    if bucket.starts_with("s3://") {
        format!("aws s3 ls --recursive {bucket}/{folder}")
    } else {
        format!("cd '{bucket}' && find {folder}* -type f")
    }
}
