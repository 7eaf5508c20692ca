//! What is known about DigitalOcean without connecting to it.

use std::time::Duration;

use super::controller::CLOUD_CONTROLLER;
use crate::capabilities::{Capabilities, Support};
use crate::cloud_region::ProviderType;
use crate::descriptor::{AccountIdFormat, ConfigPatchInput, Descriptor, TalosInstaller};

const NO_GROUPS: Support = Support::Unsupported(
    "DigitalOcean has no spot Droplets, and the cluster autoscaler cannot resize its pools. \
     Scale with `count`.",
);

const NO_ROOT_DISKS: Support = Support::Unsupported(
    "The size of a Droplet includes its disk. For more space, change `machine_type`.",
);

/// DigitalOcean.
pub(crate) static DESCRIPTOR: Descriptor = Descriptor {
    provider_type: ProviderType::DigitalOcean,
    // `region_slug` in digitalocean/openapi, without the legacy regions `ams1`, `ams2` and `sfo1`,
    // and with the newer `atl1`.
    regions: &[
        "ams3", "atl1", "blr1", "fra1", "lon1", "nyc1", "nyc2", "nyc3", "sfo2", "sfo3", "sgp1",
        "syd1", "tor1",
    ],
    region_aliases: &[("sfo1", "sfo3")],
    machine_type_aliases: &[
        ("small", "s-2vcpu-4gb"),
        ("medium", "s-4vcpu-8gb"),
        ("large", "s-8vcpu-16gb"),
    ],
    // Sizes depend on the team's tier too, so only the API knows them.
    missing_families: &[],
    disk_types: &[],
    boots_from: |_, _| true,
    key_region: |_| None,
    dns_region: None,
    capabilities: Capabilities {
        new_machines: Support::Supported,
        load_balancers: Support::Supported,
        backup_stores: Support::Supported,
        dns: Support::Supported,
        dns_failover: Support::Unsupported(
            "DigitalOcean's DNS has no failover. To use Route 53, set `provider_type = \"aws\"` \
             in `dns`.",
        ),
        firewall: Support::Supported,
        internal_firewall: Support::Unsupported("The load balancers have public addresses."),
        separate_api_firewalls: Support::Unsupported(
            "A load balancer on DigitalOcean has one allow list for all its ports.",
        ),
        durable_backups: Support::Supported,
        backup_locks: Support::Unsupported(
            "Spaces has no Object Lock. To use S3, set `cloud_region`.",
        ),
        compliance_locks: Support::Unsupported(
            "Spaces has no Object Lock. To use S3, set `cloud_region`.",
        ),
        kept_backups: Support::Supported,
        backup_archive: Support::Unsupported(
            "Spaces cannot move objects to another storage class.",
        ),
        backup_replicas: Support::Unsupported(
            "Spaces cannot replicate buckets. To use S3, set `cloud_region`.",
        ),
        dual_region_backups: Support::Unsupported("A bucket has one region."),
        bucket_security: Support::Unsupported(
            "Spaces has no KMS keys, and the provider uses only the buckets of your team.",
        ),
        existing_networks: Support::Unsupported(
            "On DigitalOcean, the provider creates a VPC for each region from `cidr_block`.",
        ),
        private_topology: Support::Unsupported(
            "Talos needs the public interface of a Droplet. To limit access, set the attributes \
             that end in `_allowed_cidrs`.",
        ),
        published_ports: Support::Unsupported(
            "Load balancers on DigitalOcean have their own addresses and listen on ports 80 and \
             443.",
        ),
        proxy_protocol: Support::Supported,
        cluster_secrets: Support::Supported,
        extensions: Support::Supported,
        groups: NO_GROUPS,
        root_disks: NO_ROOT_DISKS,
        disk_encryption: Support::Supported,
        cloud_integration: Support::Supported,
        zones: Support::Unsupported(
            "A region of DigitalOcean is one data center. To survive its loss, add a second \
             region.",
        ),
        spot_max_price: NO_GROUPS,
        spot_on_demand_base: NO_GROUPS,
        spot_instance_types: NO_GROUPS,
        disk_type_changes: NO_ROOT_DISKS,
        late_integration: Support::Supported,
        registry_credentials: Support::Unsupported(
            "Droplets have no identity. Use image pull secrets.",
        ),
        ingress_sizing: Support::Supported,
        rebuilds_machines: false,
        reattaches_machines: false,
    },
    config_patches,
    has_several_addresses: true,
    needs_own_encryption: true,
    shows_user_data: false,
    // `SpacesRegions` in digitalocean/terraform-provider-digitalocean lists those with Spaces.
    bucket_region: |region| {
        if matches!(region, "nyc1" | "nyc2") {
            "nyc3"
        } else {
            region
        }
    },
    dual_region: None,
    list_command: |bucket, folder| format!("s3cmd ls --recursive s3://{bucket}/{folder}"),
    tag_rules: None,
    account_id_format: AccountIdFormat {
        description: "the UUID of a DigitalOcean team",
        is_valid: |id| id.len() >= 32 && id.bytes().all(|c| c.is_ascii_hexdigit() || c == b'-'),
    },
    ingress_ports: &[],
    firewall: None,
    ingress: None,
    health_checks: None,
    // DigitalOcean's documentation, "VPC Limits", as of 2025-09-11.
    reserved_cidrs: &[
        ("10.229.0.0/16", None),
        ("10.244.0.0/16", None),
        ("10.245.0.0/16", None),
        ("10.246.0.0/24", None),
        ("10.10.0.0/16", Some("nyc1")),
        ("10.13.0.0/16", Some("nyc2")),
        ("10.15.0.0/16", Some("sgp1")),
        ("10.16.0.0/16", Some("lon1")),
        ("10.17.0.0/16", Some("nyc3")),
        ("10.18.0.0/16", Some("ams3")),
        ("10.19.0.0/16", Some("fra1")),
        ("10.29.0.0/16", Some("tor1")),
        ("10.46.0.0/16", Some("sfo2")),
        ("10.47.0.0/16", Some("blr1")),
        ("10.48.0.0/16", Some("sfo3")),
        ("10.49.0.0/16", Some("syd1")),
        ("10.50.0.0/16", Some("atl1")),
    ],
    balancer_delay: Duration::ZERO,
    default_group_role: None,
    group_name: None,
    archive: None,
    talos_installer: Some(TalosInstaller {
        platform: "digital-ocean",
        image_format: "raw.gz",
        has_published_images: false,
        // The schematic without customizations.
        official_schematic: "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba",
        official_extensions: &[],
    }),
    cloud_controller: Some(CLOUD_CONTROLLER),
};

/// A Droplet has a public and a private interface, and the kubelet and etcd would take the first
/// address that they find (`k8s/nodeip.go` and `etcd/spec.go` in Talos' controllers).
fn config_patches(input: ConfigPatchInput<'_>) -> Vec<String> {
    let mut patches = input.select_addresses();
    patches.extend(input.deny_metadata_to_pods());
    patches
}
