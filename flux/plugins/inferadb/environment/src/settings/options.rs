//! Keys that are variables of the modules `region` and `talos-cluster`. The provider checks their values.

use std::collections::BTreeMap;

use inferadb_environment_macros::keys;
use ipnet::Ipv4Net;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::change::{Change, Way};
use super::formats;
use super::scope::Scope;

/// The variables that are the same in all regions.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
pub struct SharedOptions {
    /// Talos system extensions.
    #[schemars(example = ["siderolabs/iscsi-tools"])]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Free)]
    pub extensions: Option<Vec<String>>,
    /// ID of an Image Factory schematic of your own. Set it instead of `extensions`.
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Free)]
    pub schematic_id: Option<String>,
    /// Further inbound rules of all nodes.
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Free)]
    pub firewall_rules: Option<Vec<FirewallRule>>,
    /// Tags for the objects of regions, clusters and backup stores.
    #[change(Free)]
    pub tags: Option<BTreeMap<String, String>>,
    /// Most that an update may do to running nodes. Defaults to `replace`.
    #[schemars(extend("enum" = ["none", "reboot", "replace"]))]
    #[change(Free)]
    pub max_disruption: Option<String>,
    /// Paths of the settings that nodes may lose in the first update after an import.
    #[schemars(example = ["machine.env.HTTP_PROXY"])]
    #[change(Free)]
    pub accept_config_loss: Option<Vec<String>>,
    /// PersistentVolumeClaims that an update may leave without a node, as `NAMESPACE/NAME` or
    /// `NAMESPACE/*`.
    #[schemars(example = ["cache/*"])]
    #[change(Free)]
    pub accept_volume_loss: Option<Vec<String>>,
    /// PodDisruptionBudgets that an apply does not wait for, as `NAMESPACE/NAME` or `NAMESPACE/*`.
    #[schemars(example = ["cache/*"])]
    #[change(Free)]
    pub unchecked_disruption_budgets: Option<Vec<String>>,
    /// Maximum time to drain a node. Defaults to `15m`.
    #[schemars(pattern(formats::DURATION), example = &"30m")]
    #[change(Free)]
    pub drain_timeout: Option<String>,
    /// Timeouts of the operations on a cluster.
    #[change(Free)]
    pub timeouts: Option<Timeouts>,
    /// Timeouts of the operations on a network.
    #[change(Free)]
    pub region_timeouts: Option<Timeouts>,
}

/// The variables of one region.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
pub struct RegionOptions {
    /// Generations by node name. Each defaults to 0. Raise one to replace that node.
    #[change(Free)]
    pub node_generations: Option<BTreeMap<String, u32>>,
    /// Generation of the Talos and Kubernetes CAs. Raise it to rotate them, which replaces all
    /// nodes.
    #[schemars(extend("default" = 0))]
    #[change(Upwards(Way::Keep))]
    pub ca_generation: Option<u32>,
    /// Further names and addresses in the certificates of the APIs.
    #[schemars(example = ["k8s.example.com"])]
    #[change(Free)]
    pub cert_sans: Option<Vec<String>>,
    /// DNS name of the Kubernetes API. Create its record yourself.
    #[schemars(pattern(formats::DOMAIN), example = &"k8s.example.com")]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Free)]
    pub api_hostname: Option<String>,
    /// Image that nodes boot from. Defaults to the official one of `talos_version`.
    #[change(Free)]
    pub image: Option<String>,
    /// Whether Talos encrypts the disks of the nodes, which DigitalOcean does not do. Set it before
    /// the cluster is created. Defaults to `false`.
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[schemars(extend("default" = false))]
    #[change(Never(Way::NewRegion))]
    pub disk_encryption: Option<bool>,
    /// Whether kubelets pull from the cloud's registry with the identity of their node.
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Free)]
    pub registry_credentials: Option<bool>,
    /// Where you publish the keys of service-account tokens, if your account blocks public buckets.
    #[schemars(pattern(formats::URL), example = &"https://oidc.example.com")]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Never(Way::NewRegion))]
    pub oidc_issuer_url: Option<String>,
    /// Snapshot of etcd from which a new cluster is created.
    #[schemars(extend("x-scope" = [Scope::Full, Scope::HomeAws]))]
    #[change(Free)]
    pub restore_from: Option<RestoreFrom>,
    /// Existing roles and keys on AWS.
    #[schemars(extend("x-scope" = [Scope::Aws]))]
    #[change(Free)]
    pub aws: Option<AwsOptions>,
    /// Existing service accounts and keys on Google Cloud.
    #[schemars(extend("x-scope" = [Scope::Gcp]))]
    #[change(Free)]
    pub gcp: Option<GcpOptions>,
    /// Version of `TF_VAR_digitalocean_controller_token`, which no state has. Increase it to write a
    /// new token to the cluster. Defaults to 1.
    #[schemars(extend("x-scope" = [Scope::DigitalOcean]))]
    #[change(Free)]
    pub digitalocean_controller_token_wo_version: Option<u32>,
    /// Number of nodes of the ingress load balancer. Defaults to 1.
    #[schemars(extend("x-scope" = [Scope::DigitalOcean]))]
    #[change(Free)]
    pub ingress_size_unit: Option<u32>,
    /// Seconds after which the ingress load balancer closes an idle connection. Defaults to 600.
    #[schemars(extend("x-scope" = [Scope::DigitalOcean]))]
    #[change(Free)]
    pub ingress_idle_timeout_seconds: Option<u32>,
    /// Host ports for the ports `"80"` and `"443"` of the ingress. Defaults to 8080 and 8443.
    #[schemars(extend("propertyNames" = {"enum": ["80", "443"]}))]
    #[schemars(extend("x-scope" = [Scope::Docker]))]
    #[change(Free)]
    pub ports: Option<BTreeMap<String, u16>>,
}

/// An inbound rule.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct FirewallRule {
    /// IP protocol.
    #[schemars(extend("enum" = ["tcp", "udp"]))]
    pub protocol: String,
    /// First port.
    pub from_port: u16,
    /// Last port.
    pub to_port: u16,
    /// CIDR blocks allowed to connect.
    #[schemars(with = "Vec<String>")]
    #[schemars(inner(pattern(formats::CIDR)))]
    #[schemars(example = ["203.0.113.7/32"])]
    pub cidr_blocks: Vec<Ipv4Net>,
}

/// Timeouts of a resource. Each defaults to the provider's.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Timeouts {
    /// Maximum time to create it.
    #[schemars(pattern(formats::DURATION), example = &"4h")]
    #[change(Free)]
    pub create: Option<String>,
    /// Maximum time to read it.
    #[schemars(pattern(formats::DURATION), example = &"4h")]
    #[change(Free)]
    pub read: Option<String>,
    /// Maximum time to update it.
    #[schemars(pattern(formats::DURATION), example = &"4h")]
    #[change(Free)]
    pub update: Option<String>,
    /// Maximum time to delete it.
    #[schemars(pattern(formats::DURATION), example = &"4h")]
    #[change(Free)]
    pub delete: Option<String>,
}

/// A snapshot of etcd.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct RestoreFrom {
    /// Name of the bucket.
    #[schemars(pattern(formats::BUCKET))]
    #[change(Free)]
    pub bucket: String,
    /// Key of the snapshot.
    #[change(Free)]
    pub key: String,
    /// Key of the cluster's secrets. Defaults to those beside the snapshot.
    #[change(Free)]
    pub secrets_key: Option<String>,
    /// AWS account that must own the bucket.
    #[schemars(pattern(formats::ACCOUNT), example = &"123456789012")]
    #[change(Free)]
    pub expected_bucket_owner: Option<String>,
}

/// The block `aws` of `inferadb_cluster`.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct AwsOptions {
    /// Instance profile of control-plane nodes.
    #[change(Free)]
    pub control_plane_instance_profile: Option<String>,
    /// Instance profile of workers.
    #[change(Free)]
    pub worker_instance_profile: Option<String>,
    /// Service-linked role of the Auto Scaling groups.
    #[change(Free)]
    pub autoscaling_role_arn: Option<String>,
    /// KMS key of the root disks.
    #[change(Free)]
    pub disk_kms_key_arn: Option<String>,
}

/// The block `gcp` of `inferadb_cluster`.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct GcpOptions {
    /// Service account of control-plane nodes.
    #[change(Free)]
    pub control_plane_service_account: Option<String>,
    /// Service account of workers.
    #[change(Free)]
    pub worker_service_account: Option<String>,
    /// KMS key of the root disks.
    #[change(Free)]
    pub disk_kms_key_name: Option<String>,
}
