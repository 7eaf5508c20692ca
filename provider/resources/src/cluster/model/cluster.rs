//! The schema of `inferadb_cluster`.

use std::collections::BTreeMap;
use std::time::Duration;

use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, Model, Set, Timeouts, Value, parse_duration, path};

use super::firewall::{self, FirewallRule};
use super::health_checks::{self, HealthCheck};
use super::listed::MetalCluster;
use super::node::Node;
use super::pools::{ControlPlane, WorkerPool};
use super::rollout::Rollout;
use super::snapshots::{EtcdSnapshots, RestoreFrom};
use super::validators;
use crate::cloud_blocks::{AwsCluster, DigitalOceanCluster, GcpCluster};
use crate::ids::RegionId;

const DEFAULT_DRAIN_TIMEOUT: Duration = Duration::from_mins(15);

/// A Kubernetes cluster on Talos Linux: an API load balancer, control-plane nodes in several
/// availability zones, and worker pools.
///
/// An apply ends when all nodes are `Ready`, all etcd members are healthy and the Kubernetes API
/// responds. If creation is interrupted, the next apply resumes it without creating anything twice.
///
/// The control plane and worker pools scale in place. Changes to `config_patches` update running
/// nodes in place, or reboot them one at a time.
#[derive(Model, Clone, Default, PartialEq)]
pub(crate) struct ClusterModel {
    /// ID of the cluster: `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME`, such as
    /// `production/aws/us-east-1/nyc1/prod-nyc1`.
    #[attr(computed, identity)]
    pub(crate) id: Value<String>,
    /// Name of the cluster: lower-case letters, digits and hyphens, at most 32 characters.
    #[attr(required, requires_replace, validate = validators::cluster_name)]
    pub(crate) name: Value<String>,
    /// `id` of the `inferadb_region` to create the cluster in.
    #[attr(required, requires_replace, validate = validators::region_id)]
    pub(crate) region_id: Value<String>,
    /// Talos version, from v1.8 to v1.14, such as `v1.14.1`. If you change it, the nodes are
    /// upgraded in place, the control plane first. On Docker, new containers replace them. You
    /// cannot skip a minor version.
    #[attr(required, validate = validators::talos_version)]
    pub(crate) talos_version: Value<String>,
    /// Kubernetes version, such as `1.36.8`. `talos_version` must support it. You can upgrade by
    /// one minor version at a time. Nodes do not reboot.
    #[attr(required, validate = validators::kubernetes_version)]
    pub(crate) kubernetes_version: Value<String>,
    /// Image for new nodes: an AMI ID on AWS, `projects/PROJECT/global/images/NAME` on Google
    /// Cloud, the ID of a custom image on DigitalOcean, or an image reference such as
    /// `ghcr.io/siderolabs/talos:v1.14.1` on Docker. Defaults to the official image of
    /// `talos_version`.
    #[attr(optional)]
    pub(crate) image: Value<String>,
    /// Names of system extensions, such as `siderolabs/iscsi-tools`, in addition to those of the
    /// official images. If you change them, the nodes are upgraded in place, which reboots them.
    /// Not supported on Docker.
    #[attr(optional, computed, stable, validate = validators::extensions)]
    pub(crate) extensions: Value<Set<String>>,
    /// ID of the Image Factory's schematic for all nodes. Set it instead of `extensions` for a
    /// schematic of your own. Null for the official images. Not supported on Docker.
    #[attr(optional, computed, stable, validate = validators::schematic_id)]
    pub(crate) schematic_id: Value<String>,
    /// Whether Talos encrypts the volumes `STATE` and `EPHEMERAL` of all nodes, with a key from
    /// the UUID of each instance. Use it on DigitalOcean, which does not encrypt the disks of
    /// Droplets. You cannot change it on an existing cluster. Not supported on Docker.
    #[attr(optional, default = false)]
    pub(crate) disk_encryption: Value<bool>,
    /// Whether the region's ingress load balancer forwards traffic to this cluster. Several
    /// clusters can share it, so traffic can move from one to another without an outage.
    #[attr(optional, default = false)]
    pub(crate) ingress: Value<bool>,
    /// CIDR block for pods, `/22` or larger. Each node uses a `/24`. It must not overlap
    /// `service_cidr` or the region's network.
    #[attr(optional, default = "10.244.0.0/16", requires_replace, validate = validators::pod_cidr)]
    pub(crate) pod_cidr: Value<String>,
    /// CIDR block for services, from `/12` to `/24`. It must not overlap `pod_cidr` or the region's
    /// network.
    #[attr(optional, default = "10.96.0.0/12", requires_replace, validate = validators::service_cidr)]
    pub(crate) service_cidr: Value<String>,
    /// IPv4 CIDR blocks allowed to reach the Kubernetes API (port 6443). Include the address that
    /// Terraform connects from. Required for a new cluster with a public API, also to allow
    /// `0.0.0.0/0`. Otherwise, all addresses are allowed. In a public region on AWS, restricting
    /// access limits the cluster to 240 nodes, because each node then needs its own firewall rule.
    /// Not supported on Docker.
    #[attr(optional, computed, stable, validate = validators::cidr_list)]
    pub(crate) kubernetes_api_allowed_cidrs: Value<Vec<Value<String>>>,
    /// IPv4 CIDR blocks allowed to reach the Talos API (port 50000) on the load balancer and on
    /// each node. Include the address that Terraform connects from. Required for a new cluster with
    /// a public API, also to allow `0.0.0.0/0`. Otherwise, all addresses are allowed. On
    /// DigitalOcean, it must equal `kubernetes_api_allowed_cidrs`. Not supported on Docker.
    #[attr(optional, computed, stable, validate = validators::cidr_list)]
    pub(crate) talos_api_allowed_cidrs: Value<Vec<Value<String>>>,
    /// Further inbound rules of all nodes, for example for node ports. Each has a `protocol` (`tcp`
    /// or `udp`), a `from_port`, a `to_port` and IPv4 `cidr_blocks`. TCP rules cannot include the
    /// ports 6443 and 50000. An apply removes rules that were added out of band. Not supported on
    /// Docker.
    #[attr(optional, computed, stable, validate = firewall::validate)]
    pub(crate) firewall_rules: Value<Vec<Value<FirewallRule>>>,
    /// Whether the API load balancer has a public address. Always `true` in a region with
    /// `topology = "public"`. Defaults to `false` in a private region. Without a public address,
    /// Terraform needs a route to the region's network. You cannot change this attribute on an
    /// existing cluster. Only supported on AWS and Google Cloud.
    #[attr(optional, computed, stable)]
    pub(crate) public_endpoint: Value<bool>,
    /// DNS name of the Kubernetes API in `endpoint` and in kubeconfigs, such as `k8s.example.com`.
    /// Create its record yourself, and point it to `talos_endpoint`. Nodes and the provider do not
    /// depend on it. Defaults to the address of the load balancer. Not supported on Docker.
    #[attr(optional, validate = validators::hostname)]
    pub(crate) api_hostname: Value<String>,
    /// Additional host names and IP addresses for the certificates of the Kubernetes API and the
    /// Talos API.
    #[attr(optional, computed, stable)]
    pub(crate) cert_sans: Value<Vec<Value<String>>>,
    /// Talos machine config patches for all nodes, applied in order: strategic merge patches in
    /// YAML. Clusters created with Talos v1.11 or earlier also accept JSON patches (RFC 6902).
    /// Unknown fields are an error.
    #[attr(optional, computed, stable)]
    pub(crate) config_patches: Value<Vec<Value<String>>>,
    /// Patches with secrets, such as registry credentials, which Terraform does not store. They are
    /// applied after `config_patches`. A plan that can read the cluster's secrets compares them with
    /// the nodes. To remove them from the nodes, set `[]`.
    #[attr(optional, sensitive, write_only)]
    pub(crate) config_patches_wo: Value<Vec<Value<String>>>,
    /// Version of `config_patches_wo` in all blocks. Change it with the patches, so that a plan that
    /// cannot read the cluster's secrets shows their update. Other plans do not need it.
    #[attr(optional)]
    pub(crate) config_patches_wo_version: Value<i64>,
    /// Whether the state has the cluster's CA keys and tokens. With `false`, the cloud's secret store
    /// has them, and plans also work for those who cannot read it. Defaults to `false` for a new
    /// cluster, and to `true` on Docker, which has no secret store. An existing cluster keeps its
    /// value.
    #[attr(optional, computed, stable)]
    pub(crate) secrets_in_state: Value<bool>,
    /// CA keys and tokens to create the cluster with: the content of a file from
    /// `talosctl gen secrets`. Conflicts with `secrets_in_state = true`. You can remove it once
    /// the cluster exists. Defaults to new secrets.
    #[attr(optional, sensitive, write_only)]
    pub(crate) secrets_wo: Value<String>,
    /// Whether to store `kubeconfig` and `talosconfig` in the state. Requires
    /// `secrets_in_state = true`.
    #[attr(optional, default = false)]
    pub(crate) credentials_in_state: Value<bool>,
    /// Whether the cluster can use its cloud: the cloud controller manager runs and, where the
    /// cloud has roles, nodes and pods can get them. Defaults to `true` for new clusters, on
    /// DigitalOcean only with a token in `digitalocean`. On AWS and DigitalOcean, you can
    /// enable it on a running cluster with Talos v1.13 or later. You cannot disable it. Not
    /// supported on Docker.
    #[attr(optional, computed, stable)]
    pub(crate) cloud_integration: Value<bool>,
    /// URL of the issuer of service-account tokens. On AWS, it defaults to a public S3 bucket that
    /// the provider creates. If your account blocks public buckets, or if pods on another cloud
    /// need AWS roles, set it to an `https` URL where you publish `oidc_documents`. You cannot
    /// change it once the cluster has `cloud_integration`.
    #[attr(optional, computed, stable, validate = validators::issuer_url)]
    pub(crate) oidc_issuer_url: Value<String>,
    /// Whether kubelets pull images from the cloud's registry with the role of their node. Only
    /// supported on AWS. Requires the extension `siderolabs/ecr-credential-provider`, which the
    /// official images have since Talos v1.12. Defaults to `true` for new clusters with
    /// `cloud_integration` and such an image.
    #[attr(optional, computed, stable)]
    pub(crate) registry_credentials: Value<bool>,
    /// Whether to delete the cloud's volumes of PersistentVolumes when the cluster is destroyed or
    /// replaced. Apply this setting before you destroy the cluster. Defaults to `false`, which
    /// keeps the volumes and lists them.
    #[attr(optional)]
    pub(crate) delete_volumes: Value<bool>,
    /// Maximum time to drain a node before it is rebooted, replaced or deleted. Pods that a
    /// PodDisruptionBudget protects can take that long. Defaults to `15m`.
    #[attr(optional, validate = tf_provider::validate_duration)]
    pub(crate) drain_timeout: Value<String>,
    /// Paths of the settings that the nodes may lose in the first update after an import, as the
    /// plan lists them. For all other settings, such a plan fails.
    #[attr(optional)]
    pub(crate) accept_config_loss: Value<Set<String>>,
    /// Parts of their image that the nodes may lose, as the plan lists them, such as
    /// `kernel_argument:lockdown`. An extension that you remove from `extensions` needs no entry. An
    /// entry counts only in the apply that adds it. On `metal`, set it in the block `machine`.
    #[attr(optional)]
    pub(crate) accept_image_loss: Value<Set<String>>,
    /// PersistentVolumeClaims that an update may leave without a node for their pods, as
    /// `NAMESPACE/NAME` or `NAMESPACE/*`. The data of a local volume is deleted with its node. For
    /// all other claims, such a plan fails. An entry counts only in the apply that adds it.
    #[attr(optional, validate = validators::object_names)]
    pub(crate) accept_volume_loss: Value<Set<String>>,
    /// PodDisruptionBudgets that an apply does not wait for before it deletes nodes or takes a step
    /// that cannot be undone, as `NAMESPACE/NAME` or `NAMESPACE/*`. List those that an operator
    /// relaxes only when a node is cordoned. Drains still respect them.
    #[attr(optional, validate = validators::object_names)]
    pub(crate) unchecked_disruption_budgets: Value<Set<String>>,
    /// Most that an update may do to running nodes: `none`, `reboot`, or `replace`, which also allows
    /// deleting them. An update that needs more fails before it changes the cluster, except that it
    /// still replaces a lost member of etcd. The environment variable `INFERADB_MAX_DISRUPTION` can
    /// lower it. Defaults to `replace`.
    #[attr(optional, validate = provider_requests::Disruption::validate)]
    pub(crate) max_disruption: Value<String>,
    /// Generations of nodes by name, such as `{ "general-0" = 1 }`. Each defaults to 0. Increase
    /// the number of a node to replace it. Decreasing or removing one has no effect.
    #[attr(optional, validate = validators::generations)]
    pub(crate) node_generations: Value<BTreeMap<String, Value<i64>>>,

    /// Generation of the Talos and Kubernetes CAs. Increase it to rotate them, which replaces all
    /// nodes and revokes all credentials. You cannot decrease it.
    #[attr(optional, default = 0, validate = validators::generation)]
    pub(crate) ca_generation: Value<i64>,

    /// Whether to refuse to destroy or replace the cluster. The setting is stored in the cloud, as
    /// a tag. To destroy the cluster, set this to `false` and apply first.
    #[attr(optional, default = false)]
    pub(crate) deletion_protection: Value<bool>,
    /// Whether to destroy or replace the cluster although its holds cannot be read, because it is
    /// lost. Apply this setting first, which works without the cluster. A hold that can be read
    /// still counts. Defaults to `false`.
    #[attr(optional)]
    pub(crate) destroy_if_unreachable: Value<bool>,
    /// Tags for all cloud resources of the cluster. They override the provider's `default_tags`.
    #[attr(optional, validate = crate::tags::check)]
    pub(crate) tags: Value<BTreeMap<String, Value<String>>>,

    /// All tags of the cluster's cloud resources, including the provider's `default_tags`.
    #[attr(computed, stable)]
    pub(crate) tags_all: Value<BTreeMap<String, Value<String>>>,
    /// `ready`, or `unfinished` if creation was interrupted.
    #[attr(computed, stable)]
    pub(crate) status: Value<String>,
    /// Random ownership ID. The provider only changes the cluster if the object in `anchor_id` has
    /// this ID.
    #[attr(computed, stable)]
    pub(crate) ownership_id: Value<String>,
    /// Environment that the cluster belongs to.
    #[attr(computed, stable)]
    pub(crate) environment: Value<String>,
    /// ID of the cloud account.
    #[attr(computed, stable)]
    pub(crate) account_id: Value<String>,
    /// Cloud of the cluster, such as `aws`.
    #[attr(computed, stable)]
    pub(crate) provider_type: Value<String>,
    /// Region of the cloud, such as `us-east-1`.
    #[attr(computed, stable)]
    pub(crate) provider_region: Value<String>,
    /// Talos version whose machine config format and defaults the nodes have, such as `v1.13.9`.
    /// Defaults to `talos_version` at creation, and never changes. Set it to create a cluster with
    /// patches that were written for an earlier version.
    #[attr(optional, computed, stable, validate = validators::talos_version)]
    pub(crate) config_contract: Value<String>,
    /// ID of the cloud object that identifies the cluster and has its ownership ID. On AWS, it is
    /// the nodes' security group.
    #[attr(computed, stable)]
    pub(crate) anchor_id: Value<String>,
    /// Out-of-band changes to the cluster's cloud resources, which the next apply reverts. Changes
    /// to nodes are in `nodes`. Also lists copies of a node's instance, such as those that AWS
    /// Backup restores. The provider leaves copies alone.
    #[attr(computed, stable)]
    pub(crate) drift: Value<Vec<Value<String>>>,
    /// URL of the Kubernetes API, `https://HOST:PORT`, with `api_hostname` if that is set. The port
    /// is 6443, or a published port of the host on Docker.
    #[attr(computed, stable)]
    pub(crate) endpoint: Value<String>,
    /// URL of the Kubernetes API with the address of its load balancer.
    #[attr(computed, stable)]
    pub(crate) load_balancer_endpoint: Value<String>,
    /// URL of the Kubernetes API that the nodes were created with. Service-account tokens keep it if
    /// the load balancer is replaced, so they stay valid.
    #[attr(computed, stable)]
    pub(crate) original_endpoint: Value<String>,
    /// URL of the Kubernetes API for the nodes, if it differs from `load_balancer_endpoint`.
    #[attr(computed, stable)]
    pub(crate) internal_endpoint: Value<String>,
    /// Address of the Talos API, with the port if it is not 50000.
    #[attr(computed, stable)]
    pub(crate) talos_endpoint: Value<String>,
    /// CIDR block from which the kubelet, etcd and Flannel take their address. Null on clouds where
    /// nodes have only one address on their interfaces.
    #[attr(computed, stable)]
    pub(crate) node_cidr: Value<String>,
    /// Memory of the Docker host in MiB. Each kubelet reserves what exceeds its machine type, so a
    /// change updates the nodes. Null on other clouds.
    #[attr(computed, stable)]
    pub(crate) host_memory_mib: Value<i64>,
    /// Cluster ID for controllers and add-ons: `ENVIRONMENT-REGION-NAME`. It is the `ID` in the tag
    /// `kubernetes.io/cluster/ID`. Null without `cloud_integration`.
    #[attr(computed, stable)]
    pub(crate) cloud_cluster_id: Value<String>,
    /// Issuer of service-account tokens before `cloud_integration` was enabled on the running
    /// cluster. The API servers still accept its tokens.
    #[attr(computed, stable)]
    pub(crate) previous_issuer_url: Value<String>,
    /// ID of the identity provider through which the cloud trusts the cluster's pods: the ARN of an
    /// IAM OIDC provider on AWS, or the name of a workload identity pool provider on Google Cloud.
    /// Null on other clouds, and without `cloud_integration`.
    #[attr(computed, stable)]
    pub(crate) oidc_provider_id: Value<String>,
    /// Documents that must be public at `oidc_issuer_url`, by path:
    /// `.well-known/openid-configuration` and `openid/v1/jwks`.
    #[attr(computed, stable)]
    pub(crate) oidc_documents: Value<BTreeMap<String, Value<String>>>,
    /// Attributes whose patches are on the nodes but not in the state, such as
    /// `worker_pool.general.config_patches_wo`: write-only ones, and those of which an import has
    /// left out what can be secret.
    #[attr(computed, stable)]
    pub(crate) unstored_patches: Value<Set<String>>,
    /// Nodes by name, such as `control-plane-0` or `general-0`. In a plan, it shows what changes on
    /// each node. The nodes of spot and autoscaling pools are not included.
    #[attr(computed, stable)]
    pub(crate) nodes: Value<BTreeMap<String, Value<Node>>>,
    /// Steps of the planned update, with the nodes that they reboot or delete, and the settings
    /// that they change. A plan without steps keeps those of the last update. See the guide "Review
    /// plans and automate applies".
    #[attr(computed, stable)]
    pub(crate) rollout: Value<Rollout>,
    /// What the planned apply erases on the machines of `metal`, by node: installations, resets and
    /// the disks of new volumes. A plan that erases nothing keeps the previous value. Null on other
    /// clouds.
    #[attr(computed, stable)]
    pub(crate) erased_disks: Value<BTreeMap<String, Value<String>>>,
    /// Admin kubeconfig, valid for one year. An apply in its last 30 days renews it. Null unless
    /// `credentials_in_state` is `true`.
    #[attr(computed, stable, sensitive)]
    pub(crate) kubeconfig: Value<String>,
    /// Admin talosconfig, valid for one year. An apply in its last 30 days renews it. Null unless
    /// `credentials_in_state` is `true`.
    #[attr(computed, stable, sensitive)]
    pub(crate) talosconfig: Value<String>,

    /// Control-plane nodes. Required, although the schema lists the block as optional.
    #[block]
    pub(crate) control_plane: Value<ControlPlane>,
    /// Pool of worker nodes. If you remove a pool, its nodes are drained and deleted. The order of
    /// the blocks does not matter.
    #[block]
    pub(crate) worker_pool: Value<Vec<WorkerPool>>,
    /// Kubernetes objects that must be healthy before an update drains a node that is in service.
    /// Those that were healthy before an update must also be healthy at its end. The apply waits for
    /// them for `drain_timeout`.
    #[block(validate = health_checks::validate)]
    pub(crate) health_check: Value<Vec<HealthCheck>>,
    /// Snapshots of etcd in a bucket. An apply takes one before it upgrades Talos or Kubernetes, or
    /// removes control-plane nodes. If the snapshot fails, no node is changed.
    #[block]
    pub(crate) etcd_snapshots: Value<EtcdSnapshots>,
    /// Snapshot of etcd to create the cluster from. It has no effect on an existing cluster.
    #[block]
    pub(crate) restore_from: Value<RestoreFrom>,
    /// Settings for a cluster on AWS.
    #[block]
    pub(crate) aws: Value<AwsCluster>,
    /// Settings for a cluster on DigitalOcean.
    #[block(validate = DigitalOceanCluster::validate)]
    pub(crate) digitalocean: Value<DigitalOceanCluster>,
    /// Settings for a cluster on Google Cloud.
    #[block]
    pub(crate) gcp: Value<GcpCluster>,
    /// Settings for a cluster on machines that already exist. Required on `metal`.
    #[block]
    pub(crate) metal: Value<MetalCluster>,
    #[block]
    pub(crate) timeouts: Value<Timeouts>,
}

impl ClusterModel {
    /// Returns the ID that follows from `region_id` and `name`, or `None` while one is unknown.
    pub(crate) fn configured_id(&self) -> Option<String> {
        let region = parse_region_id(&self.region_id).ok()?;
        Some(format!("{region}/{}", self.name.known()?))
    }

    /// Returns `talos_version` in the form in which nodes and images have it, such as `v1.14.1`.
    /// The configured one can lack the `v`.
    pub(crate) fn canonical_talos_version(&self) -> Option<String> {
        self.talos_version
            .as_str()
            .and_then(|version| TalosVersion::parse(version).ok())
            .map(|version| version.to_string())
    }

    /// Returns whether `cloud_integration` is known to be `true`.
    pub(crate) fn has_integration(&self) -> bool {
        self.cloud_integration.known() == Some(&true)
    }

    /// Returns whether `secrets_in_state` is known to be `false`.
    pub(crate) fn uses_secret_store(&self) -> bool {
        self.secrets_in_state.known() == Some(&false)
    }

    /// Returns whether the secret store has a copy. For listed machines, it takes the place of the
    /// user data.
    pub(crate) fn fills_secret_store(&self) -> bool {
        self.uses_secret_store() || self.lists_machines()
    }

    /// Returns how long a node may take to drain.
    pub(crate) fn drain_timeout(&self) -> Duration {
        self.drain_timeout
            .as_str()
            .and_then(parse_duration)
            .unwrap_or(DEFAULT_DRAIN_TIMEOUT)
    }

    /// Returns the index of each `worker_pool` block, its name and its content. Omits pools whose
    /// name is unknown.
    pub(crate) fn pools(&self) -> impl Iterator<Item = (usize, &str, &WorkerPool)> {
        let pools = self.worker_pool.known().into_iter().flatten().enumerate();
        pools.filter_map(|(index, pool)| Some((index, pool.name.as_str()?, pool)))
    }

    /// Returns the worker pools that say that they get a holder. A holder is installed after the
    /// nodes, so the state may never have seen its hold.
    pub(crate) fn pools_with_holder(&self) -> impl Iterator<Item = &str> {
        self.pools().filter_map(|(_, name, pool)| {
            let annotations = pool.annotations.known()?;
            annotations.contains_key(holds::Hold::LABEL).then_some(name)
        })
    }

    /// Returns the worker pool with that name.
    pub(crate) fn pool(&self, name: &str) -> Option<&WorkerPool> {
        self.pools()
            .find(|(_, other, _)| *other == name)
            .map(|(_, _, pool)| pool)
    }

    /// Returns the entry in `nodes` with that name.
    pub(crate) fn node(&self, name: &str) -> Option<&Node> {
        self.nodes.known()?.get(name)?.known()
    }
}

/// Parses `region_id`, which the validators have already checked.
pub(crate) fn parse_region_id(id: &Value<String>) -> Result<RegionId, Diagnostics> {
    let text = id.require("region_id")?;
    text.parse().map_err(|error| {
        Diagnostic::error("Invalid `region_id`")
            .detail(format!("{error}"))
            .at(path!("region_id"))
            .into()
    })
}
