//! What is known about AWS without connecting to it.

use std::time::Duration;

use super::controller::CLOUD_CONTROLLER;
use crate::capabilities::{Capabilities, Support};
use crate::descriptor::{
    AccountIdFormat, ArchiveClass, Descriptor, FirewallLimits, HealthCheckLimits, IngressLimits,
    TagRules, TalosInstaller,
};
use crate::{Alias, ProviderType};

/// Types of root disks. `io1` and `io2` need a number of IOPS, and nothing boots from `st1` and
/// `sc1` (EBS user guide, "Amazon EBS volume types").
const DISK_TYPES: &[&str] = &["gp3", "gp2"];

/// Maximum number of inbound rules in a security group.
pub const MAX_RULES: usize = 60;
/// Maximum number of security groups that let nodes reach the API. A load balancer can have five,
/// and one is for the user's CIDR blocks.
pub const MAX_NODE_GROUPS: usize = 4;
/// Maximum number of nodes that need a rule.
pub const MAX_NODES: usize = MAX_NODE_GROUPS * MAX_RULES;
/// Number of rules for the nodes besides those for CIDR blocks: one for nodes, and two each for the
/// API and ingress load balancers.
pub const NODE_RULES: usize = 5;
/// Default quota of targets. With cross-zone load balancing, it applies to the whole load balancer,
/// and a machine in two target groups counts twice (Network Load Balancer user guide, "Quotas").
const MAX_TARGETS: usize = 500;
/// Number of ports of the ingress load balancer.
pub const TARGETS_PER_WORKER: usize = 2;
/// Name that the AWS console shows. It differs between the objects of a resource, and anyone may
/// change it later.
pub const DISPLAY_TAG: &str = "Name";
/// End of the ARN of the service-linked role that Auto Scaling uses by default.
pub const DEFAULT_GROUP_ROLE: &str =
    "role/aws-service-role/autoscaling.amazonaws.com/AWSServiceRoleForAutoScaling";

const REGION_ALIASES: &[Alias] = &[
    ("nyc1", "us-east-1"),
    ("sfo1", "us-west-1"),
    ("lon1", "eu-west-2"),
];

const MACHINE_TYPE_ALIASES: &[Alias] = &[
    ("small", "t3.medium"),
    ("medium", "t3.xlarge"),
    ("large", "t3.2xlarge"),
];

/// From the guide "Amazon EC2 instance types by Region". All regions have M6g and R7g.
const MISSING_FAMILIES: &[(&str, &[&str])] = &[
    (
        "m5",
        &[
            "ap-east-2",
            "ap-southeast-5",
            "ap-southeast-6",
            "ap-southeast-7",
            "eusc-de-east-1",
            "mx-central-1",
        ],
    ),
    ("m5a", WITHOUT_T3A),
    ("m5a", &["il-central-1"]),
    ("m6i", &["ap-southeast-4", "eu-south-2"]),
    ("t3", &["me-central-1"]),
    ("t3a", WITHOUT_T3A),
    ("t4g", &["me-central-1"]),
];

const WITHOUT_T3A: &[&str] = &[
    "af-south-1",
    "ap-east-1",
    "ap-east-2",
    "ap-northeast-3",
    "ap-south-2",
    "ap-southeast-3",
    "ap-southeast-4",
    "ap-southeast-5",
    "ap-southeast-6",
    "ap-southeast-7",
    "ca-west-1",
    "eu-central-2",
    "eu-north-1",
    "eu-south-2",
    "eusc-de-east-1",
    "me-central-1",
    "me-south-1",
    "mx-central-1",
];

/// AWS.
pub(crate) static DESCRIPTOR: Descriptor = Descriptor {
    provider_type: ProviderType::Aws,
    regions: REGIONS,
    region_aliases: REGION_ALIASES,
    machine_type_aliases: MACHINE_TYPE_ALIASES,
    missing_families: MISSING_FAMILIES,
    disk_types: DISK_TYPES,
    boots_from: |_, _| true,
    key_region: super::arn::region,
    dns_region: Some("us-east-1"),
    capabilities: Capabilities {
        new_machines: Support::Supported,
        load_balancers: Support::Supported,
        backup_stores: Support::Supported,
        dns: Support::Supported,
        dns_failover: Support::Supported,
        firewall: Support::Supported,
        internal_firewall: Support::Supported,
        separate_api_firewalls: Support::Supported,
        durable_backups: Support::Supported,
        backup_locks: Support::Supported,
        compliance_locks: Support::Supported,
        kept_backups: Support::Supported,
        backup_archive: Support::Supported,
        backup_replicas: Support::Supported,
        dual_region_backups: Support::Unsupported("A bucket has one region. Add a `replica`."),
        bucket_security: Support::Supported,
        existing_networks: Support::Supported,
        private_topology: Support::Supported,
        published_ports: Support::Unsupported(
            "Load balancers on AWS have their own addresses and listen on ports 80 and 443.",
        ),
        proxy_protocol: Support::Supported,
        cluster_secrets: Support::Supported,
        extensions: Support::Supported,
        groups: Support::Supported,
        root_disks: Support::Supported,
        disk_encryption: Support::Supported,
        cloud_integration: Support::Supported,
        zones: Support::Supported,
        spot_max_price: Support::Supported,
        spot_on_demand_base: Support::Supported,
        spot_instance_types: Support::Supported,
        disk_type_changes: Support::Supported,
        late_integration: Support::Supported,
        registry_credentials: Support::Supported,
        ingress_sizing: Support::Unsupported(
            "The load balancers scale by themselves, and the provider keeps their idle timeout.",
        ),
        rebuilds_machines: false,
        reattaches_machines: true,
    },
    config_patches: |_| Vec::new(),
    has_several_addresses: false,
    needs_own_encryption: false,
    shows_user_data: true,
    bucket_region: |region| region,
    dual_region: None,
    list_command: |bucket, folder| format!("aws s3 ls --recursive s3://{bucket}/{folder}"),
    // EC2 accepts more characters than the APIs of Elastic Load Balancing and IAM, which take
    // `[\p{L}\p{Z}\p{N}_.:/=+\-@]*`.
    tag_rules: Some(TagRules {
        // An object can have 50 tags. The provider sets up to 17 itself.
        max_count: 33,
        max_key_length: 127,
        max_value_length: 256,
        reserved_keys: &[DISPLAY_TAG],
        reserved_prefixes: &["aws:"],
        symbols: Some("_.:/=+-@"),
        lower_case: false,
    }),
    account_id_format: AccountIdFormat {
        description: "the 12 digits of an AWS account",
        is_valid: |id| id.len() == 12 && id.bytes().all(|c| c.is_ascii_digit()),
    },
    ingress_ports: &[],
    firewall: Some(FirewallLimits {
        max_rules: MAX_RULES,
        node_rules: NODE_RULES,
        quota: "Inbound or outbound rules per security group",
        max_nodes: MAX_NODES,
    }),
    ingress: Some(IngressLimits {
        max_targets: MAX_TARGETS,
        targets_per_worker: TARGETS_PER_WORKER,
        quota: "Targets per Availability Zone per Network Load Balancer",
    }),
    health_checks: Some(HealthCheckLimits {
        tag_limit: Some((
            6,
            "A Route 53 health check can have ten tags, and the provider sets four.",
        )),
        firewall_hint: "Route 53 checks the ingress load balancer from its own addresses. Add the CIDR \
             blocks that AWS publishes for the service `ROUTE53_HEALTHCHECKS`.",
        min_interval_seconds: 10,
        is_part_of_failover: false,
    }),
    reserved_cidrs: &[],
    // Its DNS name and new targets take a few minutes (Network Load Balancer user guide).
    balancer_delay: Duration::from_mins(5),
    default_group_role: Some(DEFAULT_GROUP_ROLE),
    group_name: None,
    archive: Some(ArchiveClass {
        name: "GLACIER_IR",
        minimum_days: 90,
    }),
    // With the extension `siderolabs/ecr-credential-provider`. Since v1.12, Sidero Labs builds its
    // AMIs with this schematic (`tools/cloud-image-uploader/options.go` in siderolabs/talos).
    talos_installer: Some(TalosInstaller {
        platform: "aws",
        image_format: "raw.xz",
        has_published_images: true,
        official_schematic: "10e276a06c1f86b182757a962258ac00655d3425e5957f617bdc82f06894e39b",
        official_extensions: &["siderolabs/ecr-credential-provider"],
    }),
    cloud_controller: Some(CLOUD_CONTROLLER),
};

/// Regions of the partitions `aws`, `aws-us-gov`, `aws-cn` and `aws-eusc`, from botocore's
/// `endpoints.json`.
const REGIONS: &[&str] = &[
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
