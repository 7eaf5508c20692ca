################################################################################
# Cluster
################################################################################

variable "name" {
  description = "Name of the cluster, such as `prod-nyc1`. It is part of the names of all cloud objects."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$", var.name))
    error_message = "`name` must have 1 to 32 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }
}

variable "region_id" {
  description = "ID of the region: the output `id` of the module `region`."
  type        = string

  validation {
    condition     = length(split("/", var.region_id)) == 4
    error_message = "`region_id` must have the form `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME`. Use the output `id` of the module `region`."
  }
}

################################################################################
# Versions
################################################################################

variable "talos_version" {
  description = "Talos version. Upgrades keep the config defaults of the version that created the cluster."
  type        = string
  default     = "v1.14.1"

  validation {
    condition     = can(regex("^v1\\.\\d+\\.\\d+(-[a-z0-9.]+)?$", var.talos_version))
    error_message = "`talos_version` must have the form `v1.14.1`."
  }
}

variable "kubernetes_version" {
  description = "Kubernetes version. It must be supported by the Talos version."
  type        = string
  default     = "1.36.8"

  validation {
    condition     = can(regex("^1\\.\\d+\\.\\d+(-[a-z0-9.]+)?$", var.kubernetes_version))
    error_message = "`kubernetes_version` must have the form `1.36.8`, without `v`."
  }
}

################################################################################
# Nodes
################################################################################

# The types of these two are in nodes/variables.tf.
variable "control_plane" {
  description = "Control-plane nodes, with the keys of [the block `control_plane`](../../../docs/resources/cluster.md#nested-schema-for-control_plane), except `machine` and `config_patches_wo`. `count` is 1, 3, 5 or 7, and defaults to 3. `machine_type` defaults to `medium`."
  type        = any
  default     = {}

  validation {
    condition     = try(length(setsubtract(keys(var.control_plane), local.control_plane_keys)) == 0, false)
    error_message = "`control_plane` must be an object, and only takes the keys `${join("`, `", local.control_plane_keys)}`.${try(join("", formatlist(" `%s` is unknown.", setsubtract(keys(var.control_plane), local.control_plane_keys))), "")}"
  }

  validation {
    condition     = try(var.control_plane.count, null) == null || try(contains([1, 3, 5, 7], tonumber(var.control_plane.count)), false)
    error_message = "`control_plane.count` must be 1, 3, 5 or 7, because etcd needs a majority of members."
  }
}

variable "worker_pools" {
  description = "Worker pools by name, with the keys of [the block `worker_pool`](../../../docs/resources/cluster.md#nested-schema-for-worker_pool), except `name`, `installer`, `machine` and `config_patches_wo`. `machine_type` defaults to `medium`. Nodes have the label `inferadb.com/pool=NAME`. With `spot` or `autoscaling`, they are not in the output `nodes`. Pools are sorted by the key `order`, then by name. Give new pools a higher `order`, so that the plan does not show existing pools as changed."
  type        = any
  default = {
    general = { count = 3 }
  }

  validation {
    condition     = try(length(setsubtract(flatten([for pool in values(var.worker_pools) : [keys(pool), [for block in ["autoscaling", "spot"] : formatlist("${block}.%s", try(keys(pool[block]), []))]]]), local.worker_pool_keys)) == 0, false)
    error_message = "Each of `worker_pools` must be an object, and only takes the keys `${join("`, `", sort(local.worker_pool_keys))}`.${try(join("", formatlist(" `%s` is unknown.", setsubtract(flatten([for pool in values(var.worker_pools) : [keys(pool), [for block in ["autoscaling", "spot"] : formatlist("${block}.%s", try(keys(pool[block]), []))]]]), local.worker_pool_keys))), "")}"
  }

  validation {
    condition     = try(alltrue([for name in keys(var.worker_pools) : can(regex("^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$", name))]), true)
    error_message = "The names of `worker_pools` must have 1 to 32 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }

  validation {
    condition     = try(alltrue([for pool in var.worker_pools : try(pool.count, null) == null ? try(pool.autoscaling, null) != null : pool.count >= 0 && pool.count <= 1000 && pool.count % 1 == 0]), false)
    error_message = "`count` must be a whole number from 0 to 1000. Only pools with `autoscaling` can omit it."
  }

  validation {
    condition     = try(alltrue([for pool in var.worker_pools : try(pool.order, null) == null ? true : pool.order >= 0 && pool.order <= 1000 && pool.order % 1 == 0]), false)
    error_message = "`order` must be a whole number from 0 to 1000."
  }

  validation {
    condition     = try(alltrue([for pool in var.worker_pools : try(pool.disk_size, null) == null ? true : pool.disk_size >= 11 && pool.disk_size <= 16384]), false)
    error_message = "`disk_size` must be 11 to 16384 GiB."
  }

  validation {
    condition     = try(alltrue([for pool in var.worker_pools : try(pool.taints, null) == null ? true : alltrue([for taint in pool.taints : can(regex("^[^:=]+(=[^:=]*)?:(NoSchedule|PreferNoSchedule|NoExecute)$", taint))])]), false)
    error_message = "`taints` must be a list of `KEY=VALUE:EFFECT` or `KEY:EFFECT`. `EFFECT` is `NoSchedule`, `PreferNoSchedule` or `NoExecute`."
  }
}

variable "config_patches" {
  description = "Talos machine config patches for all nodes, as YAML. They are applied in order."
  type        = list(string)
  default     = []

  validation {
    condition     = alltrue([for patch in var.config_patches : !can(regex("^[^\\n]*\\.ya?ml$", patch))])
    error_message = "`config_patches` must contain YAML, not file names. Use `file(\"…\")`."
  }
}

variable "control_plane_config_patches_wo" {
  description = "Like `config_patches_wo`, for control-plane nodes."
  type        = list(string)
  default     = null
  ephemeral   = true
  sensitive   = true
}

variable "worker_pool_config_patches_wo" {
  description = "Like `config_patches_wo`, by the name of the pool."
  type        = map(list(string))
  default     = {}
  nullable    = false
  ephemeral   = true
  sensitive   = true

  validation {
    condition     = alltrue([for name in keys(var.worker_pool_config_patches_wo) : contains(keys(var.worker_pools), name)])
    error_message = "Each key of `worker_pool_config_patches_wo` must be the name of a pool in `worker_pools`."
  }
}

################################################################################
# Network
################################################################################

variable "pod_cidr" {
  description = "CIDR block for pods, /22 or larger."
  type        = string
  default     = "10.244.0.0/16"

  validation {
    condition     = can(cidrnetmask(var.pod_cidr)) && try(tonumber(split("/", var.pod_cidr)[1]) <= 22, false)
    error_message = "`pod_cidr` must be an IPv4 CIDR block of /22 or larger, such as `10.110.0.0/16`. Each node uses a /24."
  }
}

variable "service_cidr" {
  description = "CIDR block for services, from /12 to /24."
  type        = string
  default     = "10.96.0.0/12"

  validation {
    condition     = can(cidrnetmask(var.service_cidr)) && try(tonumber(split("/", var.service_cidr)[1]) >= 12 && tonumber(split("/", var.service_cidr)[1]) <= 24, false)
    error_message = "`service_cidr` must be an IPv4 CIDR block from /12 to /24, such as `10.210.0.0/16`."
  }

  # CIDR blocks overlap if they are equal after shortening both to the shorter prefix.
  validation {
    condition     = try(cidrhost("${split("/", var.pod_cidr)[0]}/${min(split("/", var.pod_cidr)[1], split("/", var.service_cidr)[1])}", 0) != cidrhost("${split("/", var.service_cidr)[0]}/${min(split("/", var.pod_cidr)[1], split("/", var.service_cidr)[1])}", 0), true)
    error_message = "`pod_cidr` and `service_cidr` overlap. Choose separate CIDR blocks, such as `10.110.0.0/16` and `10.210.0.0/16`."
  }
}

variable "kubernetes_api_allowed_cidrs" {
  description = "CIDR blocks allowed to reach the Kubernetes API (port 6443). Required for a new cluster with a public API, also to allow `0.0.0.0/0`. The API also requires a certificate or token."
  type        = list(string)
  default     = null

  validation {
    condition     = alltrue([for range in coalesce(var.kubernetes_api_allowed_cidrs, []) : can(cidrnetmask(range))])
    error_message = "`kubernetes_api_allowed_cidrs` must contain IPv4 CIDR blocks, such as `203.0.113.0/24`, or `203.0.113.7/32` for a single address."
  }
}

variable "talos_api_allowed_cidrs" {
  description = "CIDR blocks allowed to reach the Talos API (port 50000). They must include the machine that runs Terraform. Required for a new cluster with a public API, also to allow `0.0.0.0/0`. The API also requires a client certificate."
  type        = list(string)
  default     = null

  validation {
    condition     = alltrue([for range in coalesce(var.talos_api_allowed_cidrs, []) : can(cidrnetmask(range))])
    error_message = "`talos_api_allowed_cidrs` must contain IPv4 CIDR blocks, such as `203.0.113.0/24`, or `203.0.113.7/32` for a single address."
  }
}

################################################################################
# Cloud integration
################################################################################

variable "digitalocean_controller_token" {
  description = "API token for the cloud controller manager and the volume driver of a cluster on DigitalOcean. `cloud_integration` needs it there."
  type        = string
  default     = null
  sensitive   = true
}

variable "digitalocean_controller_token_wo" {
  description = "Like `digitalocean_controller_token`, but Terraform does not store it. Requires `digitalocean_controller_token_wo_version`."
  type        = string
  default     = null
  ephemeral   = true
  sensitive   = true
}

variable "digitalocean_controller_token_wo_version" {
  description = "Version of `digitalocean_controller_token_wo`. Change it to write a new token to the cluster."
  type        = number
  default     = null

  validation {
    condition     = var.digitalocean_controller_token_wo_version != null || try(length(var.digitalocean_controller_token_wo), 0) == 0
    error_message = "`digitalocean_controller_token_wo` requires `digitalocean_controller_token_wo_version`."
  }
}

################################################################################
# Snapshots
################################################################################

variable "etcd_snapshots" {
  description = "Bucket for snapshots of etcd, which are taken before upgrades and before control-plane nodes are removed. It also stores the cluster's secrets, so it needs a customer managed KMS key: as its default encryption or as `kms_key_arn`. For a bucket on another cloud, set `cloud_region`, such as `aws/us-west-2`. `etcd_snapshots` only takes the keys `bucket`, `cloud_region`, `expected_bucket_owner`, `keep`, `kms_key_arn`, `prefix`. `keep` defaults to 10."
  type        = map(string)
  default     = null

  validation {
    condition     = length(setsubtract(try(keys(var.etcd_snapshots), []), ["bucket", "cloud_region", "expected_bucket_owner", "keep", "kms_key_arn", "prefix"])) == 0
    error_message = "`etcd_snapshots` only takes the keys `bucket`, `cloud_region`, `expected_bucket_owner`, `keep`, `kms_key_arn`, `prefix`."
  }

  validation {
    condition     = var.etcd_snapshots == null || can(var.etcd_snapshots.bucket)
    error_message = "`etcd_snapshots` needs the key `bucket`."
  }
}

################################################################################
# General
################################################################################

variable "secrets_wo" {
  description = "CA keys and tokens to create the cluster with, from `talosctl gen secrets`. Conflicts with `secrets_in_state = true`."
  type        = string
  default     = null
  ephemeral   = true
  sensitive   = true

  validation {
    condition     = var.secrets_in_state != true || try(length(var.secrets_wo), 0) == 0
    error_message = "The state would have the secrets in `secrets_wo`. Set `secrets_in_state = false`."
  }
}

################################################################################
# Other attributes of the resource
################################################################################

# BEGIN attributes, which `make docs` derives from the provider

variable "accept_config_loss" {
  description = "Paths of the settings that the nodes may lose in the first update after an import, as the plan lists them. For all other settings, such a plan fails."
  type        = set(string)
  default     = null
}

variable "accept_image_loss" {
  description = "Parts of their image that the nodes may lose, as the plan lists them, such as `kernel_argument:lockdown`. An extension that you remove from `extensions` needs no entry. An entry counts only in the apply that adds it. On `metal`, set it in the block `machine`."
  type        = set(string)
  default     = null
}

variable "accept_volume_loss" {
  description = "PersistentVolumeClaims that an update may leave without a node for their pods, as `NAMESPACE/NAME` or `NAMESPACE/*`. The data of a local volume is deleted with its node. For all other claims, such a plan fails. An entry counts only in the apply that adds it."
  type        = set(string)
  default     = null
}

variable "api_hostname" {
  description = "DNS name of the Kubernetes API in `endpoint` and in kubeconfigs, such as `k8s.example.com`. Create its record yourself, and point it to `talos_endpoint`. Nodes and the provider do not depend on it. Defaults to the address of the load balancer. Not supported on Docker."
  type        = string
  default     = null
}

variable "ca_generation" {
  description = "Generation of the Talos and Kubernetes CAs. Increase it to rotate them, which replaces all nodes and revokes all credentials. You cannot decrease it. Defaults to `0`."
  type        = number
  default     = null
}

variable "cert_sans" {
  description = "Additional host names and IP addresses for the certificates of the Kubernetes API and the Talos API."
  type        = list(string)
  default     = null
}

variable "cloud_integration" {
  description = "Whether the cluster can use its cloud: the cloud controller manager runs and, where the cloud has roles, nodes and pods can get them. Defaults to `true` for new clusters, on DigitalOcean only with a token in `digitalocean`. On AWS and DigitalOcean, you can enable it on a running cluster with Talos v1.13 or later. You cannot disable it. Not supported on Docker."
  type        = bool
  default     = null
}

variable "config_contract" {
  description = "Talos version whose machine config format and defaults the nodes have, such as `v1.13.9`. Defaults to `talos_version` at creation, and never changes. Set it to create a cluster with patches that were written for an earlier version."
  type        = string
  default     = null
}

variable "config_patches_wo" {
  description = "Patches with secrets, such as registry credentials, which Terraform does not store. They are applied after `config_patches`. A plan that can read the cluster's secrets compares them with the nodes. To remove them from the nodes, set `[]`."
  type        = list(string)
  default     = null
  ephemeral   = true
  sensitive   = true
}

variable "config_patches_wo_version" {
  description = "Version of `config_patches_wo` in all blocks. Change it with the patches, so that a plan that cannot read the cluster's secrets shows their update. Other plans do not need it."
  type        = number
  default     = null
}

variable "credentials_in_state" {
  description = "Whether to store `kubeconfig` and `talosconfig` in the state. Requires `secrets_in_state = true`. Defaults to `false`."
  type        = bool
  default     = null
}

variable "delete_volumes" {
  description = "Whether to delete the cloud's volumes of PersistentVolumes when the cluster is destroyed or replaced. Apply this setting before you destroy the cluster. Defaults to `false`, which keeps the volumes and lists them."
  type        = bool
  default     = null
}

variable "deletion_protection" {
  description = "Whether to refuse to destroy or replace the cluster. The setting is stored in the cloud, as a tag. To destroy the cluster, set this to `false` and apply first. Defaults to `false`."
  type        = bool
  default     = null
}

variable "destroy_if_unreachable" {
  description = "Whether to destroy or replace the cluster although its holds cannot be read, because it is lost. Apply this setting first, which works without the cluster. A hold that can be read still counts. Defaults to `false`."
  type        = bool
  default     = null
}

variable "disk_encryption" {
  description = "Whether Talos encrypts the volumes `STATE` and `EPHEMERAL` of all nodes, with a key from the UUID of each instance. Use it on DigitalOcean, which does not encrypt the disks of Droplets. You cannot change it on an existing cluster. Not supported on Docker. Defaults to `false`."
  type        = bool
  default     = null
}

variable "drain_timeout" {
  description = "Maximum time to drain a node before it is rebooted, replaced or deleted. Pods that a PodDisruptionBudget protects can take that long. Defaults to `15m`."
  type        = string
  default     = null
}

variable "extensions" {
  description = "Names of system extensions, such as `siderolabs/iscsi-tools`, in addition to those of the official images. If you change them, the nodes are upgraded in place, which reboots them. Not supported on Docker."
  type        = set(string)
  default     = null
}

variable "firewall_rules" {
  description = "Further inbound rules of all nodes, for example for node ports. Each has a `protocol` (`tcp` or `udp`), a `from_port`, a `to_port` and IPv4 `cidr_blocks`. TCP rules cannot include the ports 6443 and 50000. An apply removes rules that were added out of band. Not supported on Docker."
  type = list(object({
    cidr_blocks = list(string)
    from_port   = number
    protocol    = string
    to_port     = number
  }))
  default = null
}

variable "image" {
  description = "Image for new nodes: an AMI ID on AWS, `projects/PROJECT/global/images/NAME` on Google Cloud, the ID of a custom image on DigitalOcean, or an image reference such as `ghcr.io/siderolabs/talos:v1.14.1` on Docker. Defaults to the official image of `talos_version`."
  type        = string
  default     = null
}

variable "ingress" {
  description = "Whether the region's ingress load balancer forwards traffic to this cluster. Several clusters can share it, so traffic can move from one to another without an outage. Defaults to `false`."
  type        = bool
  default     = null
}

variable "max_disruption" {
  description = "Most that an update may do to running nodes: `none`, `reboot`, or `replace`, which also allows deleting them. An update that needs more fails before it changes the cluster, except that it still replaces a lost member of etcd. The environment variable `INFERADB_MAX_DISRUPTION` can lower it. Defaults to `replace`."
  type        = string
  default     = null
}

variable "node_generations" {
  description = "Generations of nodes by name, such as `{ \"general-0\" = 1 }`. Each defaults to 0. Increase the number of a node to replace it. Decreasing or removing one has no effect."
  type        = map(number)
  default     = null
}

variable "oidc_issuer_url" {
  description = "URL of the issuer of service-account tokens. On AWS, it defaults to a public S3 bucket that the provider creates. If your account blocks public buckets, or if pods on another cloud need AWS roles, set it to an `https` URL where you publish `oidc_documents`. You cannot change it once the cluster has `cloud_integration`."
  type        = string
  default     = null
}

variable "public_endpoint" {
  description = "Whether the API load balancer has a public address. Always `true` in a region with `topology = \"public\"`. Defaults to `false` in a private region. Without a public address, Terraform needs a route to the region's network. You cannot change this attribute on an existing cluster. Only supported on AWS and Google Cloud."
  type        = bool
  default     = null
}

variable "registry_credentials" {
  description = "Whether kubelets pull images from the cloud's registry with the role of their node. Only supported on AWS. Requires the extension `siderolabs/ecr-credential-provider`, which the official images have since Talos v1.12. Defaults to `true` for new clusters with `cloud_integration` and such an image."
  type        = bool
  default     = null
}

variable "schematic_id" {
  description = "ID of the Image Factory's schematic for all nodes. Set it instead of `extensions` for a schematic of your own. Null for the official images. Not supported on Docker."
  type        = string
  default     = null
}

variable "secrets_in_state" {
  description = "Whether the state has the cluster's CA keys and tokens. With `false`, the cloud's secret store has them, and plans also work for those who cannot read it. Defaults to `false` for a new cluster, and to `true` on Docker, which has no secret store. An existing cluster keeps its value."
  type        = bool
  default     = null
}

variable "tags" {
  description = "Tags for all cloud resources of the cluster. They override the provider's `default_tags`."
  type        = map(string)
  default     = null
}

variable "unchecked_disruption_budgets" {
  description = "PodDisruptionBudgets that an apply does not wait for before it deletes nodes or takes a step that cannot be undone, as `NAMESPACE/NAME` or `NAMESPACE/*`. List those that an operator relaxes only when a node is cordoned. Drains still respect them."
  type        = set(string)
  default     = null
}

variable "aws" {
  description = "Settings for a cluster on AWS. `aws` only takes the keys `autoscaling_role_arn`, `control_plane_instance_profile`, `disk_kms_key_arn`, `permissions_boundary`, `worker_instance_profile`."
  type        = map(string)
  default     = null

  validation {
    condition     = length(setsubtract(try(keys(var.aws), []), ["autoscaling_role_arn", "control_plane_instance_profile", "disk_kms_key_arn", "permissions_boundary", "worker_instance_profile"])) == 0
    error_message = "`aws` only takes the keys `autoscaling_role_arn`, `control_plane_instance_profile`, `disk_kms_key_arn`, `permissions_boundary`, `worker_instance_profile`."
  }
}

variable "gcp" {
  description = "Settings for a cluster on Google Cloud. `gcp` only takes the keys `control_plane_service_account`, `disk_kms_key_name`, `worker_service_account`."
  type        = map(string)
  default     = null

  validation {
    condition     = length(setsubtract(try(keys(var.gcp), []), ["control_plane_service_account", "disk_kms_key_name", "worker_service_account"])) == 0
    error_message = "`gcp` only takes the keys `control_plane_service_account`, `disk_kms_key_name`, `worker_service_account`."
  }
}

variable "health_check" {
  description = "Kubernetes objects that must be healthy before an update drains a node that is in service. Those that were healthy before an update must also be healthy at its end. The apply waits for them for `drain_timeout`."
  type = list(object({
    api_version = string
    condition   = optional(string)
    field       = optional(string)
    kind        = string
    name        = optional(string)
    namespace   = optional(string)
    values      = optional(set(string))
  }))
  default  = []
  nullable = false
}

variable "restore_from" {
  description = "Snapshot of etcd to create the cluster from. It has no effect on an existing cluster. `restore_from.aws` only takes the keys `expected_bucket_owner`. Set `restore_from.aws.expected_bucket_owner` instead of `restore_from.expected_bucket_owner`."
  type = object({
    bucket                = string
    cloud_region          = optional(string)
    key                   = string
    secrets_key           = optional(string)
    aws                   = optional(map(string))
    expected_bucket_owner = optional(any)
  })
  default = null

  validation {
    condition     = length(setsubtract(try(keys(var.restore_from.aws), []), ["expected_bucket_owner"])) == 0
    error_message = "`restore_from.aws` only takes the keys `expected_bucket_owner`."
  }

  validation {
    condition     = try(var.restore_from.expected_bucket_owner, null) == null
    error_message = "Set `restore_from.aws.expected_bucket_owner` instead of `restore_from.expected_bucket_owner`."
  }
}

variable "timeouts" {
  description = "Timeouts of operations, such as `30m`, `1h30m` or `90s`. `timeouts` only takes the keys `create`, `delete`, `read`, `update`."
  type        = map(string)
  default     = null

  validation {
    condition     = length(setsubtract(try(keys(var.timeouts), []), ["create", "delete", "read", "update"])) == 0
    error_message = "`timeouts` only takes the keys `create`, `delete`, `read`, `update`."
  }
}

# END attributes
