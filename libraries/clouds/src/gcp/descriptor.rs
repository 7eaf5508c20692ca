//! What is known about Google Cloud without connecting to it.

use std::time::Duration;

use super::controller::CLOUD_CONTROLLER;
use super::naming::{self, CLUSTER_LABEL};
use crate::capabilities::{Capabilities, Support};
use crate::cloud_region::ProviderType;
use crate::descriptor::{
    AccountIdFormat, ArchiveClass, Descriptor, HealthCheckLimits, TagRules, TalosInstaller,
};

/// Storage class of archived backups. Its objects can be read at once.
pub const ARCHIVE_CLASS: &str = "COLDLINE";

/// Google Cloud.
pub(crate) static DESCRIPTOR: Descriptor = Descriptor {
    provider_type: ProviderType::Gcp,
    regions: REGIONS,
    region_aliases: &[
        ("nyc1", "us-east4"),
        ("sfo1", "us-west1"),
        ("lon1", "europe-west2"),
    ],
    machine_type_aliases: &[
        ("small", "e2-medium"),
        ("medium", "e2-standard-4"),
        ("large", "e2-standard-8"),
    ],
    // Compute Engine's release notes of 2025-03-04. The types of `africa-south1`, `europe-west10`,
    // `me-central2` and `northamerica-south1` are unconfirmed. All other regions have E2 and N2.
    missing_families: &[("n2", &["europe-north2"])],
    disk_types: &["pd-balanced", "pd-ssd", "pd-standard", "hyperdisk-balanced"],
    // Docs, "Machine families resource and comparison guide". Series that have Hyperdisk only on
    // request, such as N2, are left to the API.
    boots_from: |machine_type, disk_type| {
        let series = machine_type.split('-').next().unwrap_or_default();
        let is_hyperdisk = disk_type.starts_with("hyperdisk");
        match series {
            "c2" | "c2d" | "e2" | "t2a" | "t2d" => !is_hyperdisk,
            "c3" | "c3d" | "g2" | "h3" | "m3" | "z3" => disk_type != "pd-standard",
            // The fourth generation, such as N4 and C4A, has no Persistent Disk.
            _ => is_hyperdisk || !series.contains('4'),
        }
    },
    // `projects/PROJECT/locations/LOCATION/…`. Locations such as `global` and `us` serve several
    // regions.
    key_region: |key| {
        key.split('/')
            .nth(3)
            .filter(|location| location.contains('-'))
    },
    dns_region: None,
    capabilities: Capabilities {
        new_machines: Support::Supported,
        load_balancers: Support::Supported,
        backup_stores: Support::Supported,
        dns: Support::Supported,
        dns_failover: Support::Supported,
        firewall: Support::Supported,
        internal_firewall: Support::Unsupported(
            "Internal load balancers on Google Cloud accept every client that has a route to them.",
        ),
        separate_api_firewalls: Support::Supported,
        durable_backups: Support::Supported,
        backup_locks: Support::Supported,
        compliance_locks: Support::Unsupported(
            "The provider does not lock retention policies. To use S3, set `cloud_region`.",
        ),
        kept_backups: Support::Supported,
        backup_archive: Support::Supported,
        backup_replicas: Support::Unsupported(
            "To keep the objects in two regions, set `second_region`. To use S3, set \
             `cloud_region`.",
        ),
        dual_region_backups: Support::Supported,
        bucket_security: Support::Unsupported(
            "The provider uses only the buckets of your project, with their default encryption.",
        ),
        existing_networks: Support::Unsupported(
            "On Google Cloud, the provider creates a network for each region from `cidr_block`.",
        ),
        zones: Support::Supported,
        private_topology: Support::Supported,
        published_ports: Support::Unsupported(
            "Load balancers on Google Cloud have their own addresses and listen on ports 80 and \
             443.",
        ),
        proxy_protocol: Support::Supported,
        cluster_secrets: Support::Supported,
        extensions: Support::Supported,
        groups: Support::Supported,
        spot_max_price: Support::Unsupported("Spot VMs have a fixed price."),
        spot_on_demand_base: Support::Unsupported(
            "A managed instance group has only one kind of VM. Add a pool without `spot`.",
        ),
        spot_instance_types: Support::Unsupported(
            "A zonal managed instance group has one machine type. Add a pool for each type.",
        ),
        root_disks: Support::Supported,
        disk_encryption: Support::Supported,
        disk_type_changes: Support::Unsupported("Google cannot change the type of a disk."),
        cloud_integration: Support::Supported,
        late_integration: Support::Unsupported(
            "Google must stop an instance to change its service account.",
        ),
        registry_credentials: Support::Unsupported(
            "Talos has no credential provider for Artifact Registry. Use image pull secrets.",
        ),
        ingress_sizing: Support::Unsupported(
            "The load balancers scale by themselves, and the provider keeps their idle timeout.",
        ),
        rebuilds_machines: false,
        reattaches_machines: false,
    },
    config_patches: |input| Vec::from_iter(input.deny_metadata_to_pods()),
    has_several_addresses: false,
    needs_own_encryption: true,
    shows_user_data: true,
    bucket_region: |region| region,
    dual_region: Some(super::dual_regions::dual_region),
    list_command: |bucket, folder| format!("gcloud storage ls --recursive gs://{bucket}/{folder}"),
    // Tags become labels.
    tag_rules: Some(TagRules {
        max_count: 64,
        max_key_length: 63,
        max_value_length: 63,
        reserved_keys: &[CLUSTER_LABEL],
        reserved_prefixes: &["goog-"],
        symbols: Some("_-"),
        lower_case: true,
    }),
    account_id_format: AccountIdFormat {
        description: "the ID of a Google Cloud project",
        is_valid: |id| {
            let is_allowed = |c: u8| c.is_ascii_lowercase() || c.is_ascii_digit() || c == b'-';
            (6..=30).contains(&id.len())
                && id.starts_with(char::is_alphabetic)
                && id.bytes().all(is_allowed)
        },
    },
    ingress_ports: &[],
    firewall: None,
    ingress: None,
    health_checks: Some(HealthCheckLimits {
        tag_limit: None,
        firewall_hint: "Cloud DNS checks the ingress load balancer from addresses that can change. \
             Allow `0.0.0.0/0`, and restrict clients at the gateway.",
        min_interval_seconds: 30,
        is_part_of_failover: true,
    }),
    reserved_cidrs: &[],
    // By Google's setup guides, the configuration of a global load balancer takes several minutes
    // to propagate.
    balancer_delay: Duration::from_mins(10),
    default_group_role: None,
    group_name: Some(|scope, cluster, pool, zone| {
        naming::group(&naming::cluster_id(scope, cluster), pool, zone)
    }),
    archive: Some(ArchiveClass {
        name: ARCHIVE_CLASS,
        minimum_days: 90,
    }),
    talos_installer: Some(TalosInstaller {
        platform: "gcp",
        image_format: "raw.tar.gz",
        has_published_images: false,
        // The schematic without customizations.
        official_schematic: "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba",
        official_extensions: &[],
    }),
    cloud_controller: Some(CLOUD_CONTROLLER),
};

const REGIONS: &[&str] = &[
    "africa-south1",
    "asia-east1",
    "asia-east2",
    "asia-northeast1",
    "asia-northeast2",
    "asia-northeast3",
    "asia-south1",
    "asia-south2",
    "asia-southeast1",
    "asia-southeast2",
    "australia-southeast1",
    "australia-southeast2",
    "europe-central2",
    "europe-north1",
    "europe-north2",
    "europe-southwest1",
    "europe-west1",
    "europe-west10",
    "europe-west12",
    "europe-west2",
    "europe-west3",
    "europe-west4",
    "europe-west6",
    "europe-west8",
    "europe-west9",
    "me-central1",
    "me-central2",
    "me-west1",
    "northamerica-northeast1",
    "northamerica-northeast2",
    "northamerica-south1",
    "southamerica-east1",
    "southamerica-west1",
    "us-central1",
    "us-east1",
    "us-east4",
    "us-east5",
    "us-south1",
    "us-west1",
    "us-west2",
    "us-west3",
    "us-west4",
];
