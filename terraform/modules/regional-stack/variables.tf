################################################################################
# Region and network
################################################################################

variable "environment" {
  description = "Name of the environment, equal to the provider's `environment`."
  type        = string
}

variable "region" {
  description = "Name, cloud, cloud region and zones of the region. With `aws_region`, a region on another cloud has its backups and snapshots in S3. `backup_replica_region` is the region of the backup replica, or the second region of a bucket in Cloud Storage, or `null` for none."
  type = object({
    name                  = string
    provider_type         = string
    provider_region       = string
    zones                 = list(string)
    aws_region            = optional(string)
    backup_replica_region = optional(string)
  })

  # The provider would change other IDs (provider/clouds/src/gcp/naming.rs), but the GitOps tree uses them as they are.
  validation {
    condition = var.region.provider_type != "gcp" || alltrue([
      can(regex("^[a-z].{0,31}$", "${var.environment}-${var.region.name}-${var.cluster_name}")),
      !startswith("${var.environment}-", "gcp-"),
    ])
    error_message = "On Google Cloud, `ENVIRONMENT-REGION-CLUSTER_NAME` must have at most 32 characters, and start with a letter but not with `gcp-`. Otherwise, the autoscaler finds no groups, and a destroy no volumes. Choose other names."
  }
}

variable "cluster_name" {
  description = "Name of the cluster, such as `prod-nyc1`."
  type        = string
}

variable "cidr_block" {
  description = "CIDR block of the network, from /16 to /23. It must not overlap with other regions. With `network`, the CIDR block of that network."
  type        = string
}

variable "network" {
  description = "Existing network to use instead of a new one. See the module `region`. It needs a subnet in each of the region's zones."
  type = object({
    id                = string
    subnet_ids        = map(string)
    public_subnet_ids = optional(map(string))
  })
  default = null

  validation {
    condition     = var.network == null || try(toset(keys(var.network.subnet_ids)) == toset(var.region.zones), false)
    error_message = "`network.subnet_ids` must have a subnet for each of the region's zones, and no others."
  }
}

variable "topology" {
  description = "`public` or `private`. See the module `region`."
  type        = string
  default     = null
}

variable "single_nat_gateway" {
  description = "Whether a private region has one NAT gateway instead of one in each availability zone."
  type        = bool
  default     = null
}

variable "public_ingress" {
  description = "Whether the ingress load balancer has a public address. See the module `region`."
  type        = bool
  default     = null
}

variable "pod_cidr" {
  description = "CIDR block for pods, /22 or larger. It must not overlap with any network, and not with other clusters that are connected."
  type        = string

  validation {
    condition     = try(cidrhost("${split("/", var.pod_cidr)[0]}/${min(split("/", var.pod_cidr)[1], split("/", var.cidr_block)[1])}", 0) != cidrhost("${split("/", var.cidr_block)[0]}/${min(split("/", var.pod_cidr)[1], split("/", var.cidr_block)[1])}", 0), true)
    error_message = "`pod_cidr` and `cidr_block` overlap. Choose separate CIDR blocks, such as `10.110.0.0/16` and `10.10.0.0/16`."
  }
}

variable "service_cidr" {
  description = "CIDR block for services, from /12 to /24. It must not overlap with pods or networks."
  type        = string

  validation {
    condition     = try(cidrhost("${split("/", var.service_cidr)[0]}/${min(split("/", var.service_cidr)[1], split("/", var.cidr_block)[1])}", 0) != cidrhost("${split("/", var.cidr_block)[0]}/${min(split("/", var.service_cidr)[1], split("/", var.cidr_block)[1])}", 0), true)
    error_message = "`service_cidr` and `cidr_block` overlap. Choose separate CIDR blocks, such as `10.210.0.0/16` and `10.10.0.0/16`."
  }
}

variable "dns" {
  description = "DNS record for the ingress load balancer. See the module `region`."
  type = object({
    provider_type = optional(string)
    zone          = string
    record        = optional(string, "")
    failover      = optional(string)
    health_check = optional(object({
      path              = optional(string, "/healthz")
      failure_threshold = optional(number, 3)
      request_interval  = optional(number, 10)
    }))
  })
  default = null
}

variable "ingress_allowed_cidrs" {
  description = "CIDR blocks allowed to reach ports 80 and 443 of the ingress load balancer. Defaults to `0.0.0.0/0`."
  type        = list(string)
  default     = null
}

variable "ingress_proxy_protocol" {
  description = "Whether the ingress load balancer sends the PROXY protocol. See the module `region`."
  type        = bool
  default     = null
}

variable "ingress_size_unit" {
  description = "Number of nodes of the ingress load balancer. Defaults to 1. Only supported on DigitalOcean."
  type        = number
  default     = null
}

variable "ingress_idle_timeout_seconds" {
  description = "Seconds after which the ingress load balancer closes an idle connection. Defaults to 600. Only supported on DigitalOcean."
  type        = number
  default     = null
}

variable "ports" {
  description = "Host ports for ports `80` and `443` of the ingress load balancer, such as `{ \"80\" = 8080, \"443\" = 8443 }`. Only supported on `docker`. Defaults to the provider's choice."
  type        = map(number)
  default     = null
}

variable "wait_for" {
  description = "Any value that is known once Terraform can reach a private region, such as the ID of a subnet router. The cluster is created after it."
  type        = any
  default     = null
}

variable "api_hostname" {
  description = "DNS name of the Kubernetes API for clients. Create its record yourself, and point it to the output `talos_endpoint`."
  type        = string
  default     = null
}

variable "cert_sans" {
  description = "Additional DNS names and IP addresses for the certificates of the Kubernetes and Talos APIs."
  type        = list(string)
  default     = null
}

variable "public_endpoint" {
  description = "Whether the API load balancer has a public address. See the module `talos-cluster`."
  type        = bool
  default     = null
}

variable "kubernetes_api_allowed_cidrs" {
  description = "CIDR blocks allowed to reach the Kubernetes API (port 6443). Defaults to `0.0.0.0/0`."
  type        = list(string)
  default     = null
}

variable "talos_api_allowed_cidrs" {
  description = "CIDR blocks allowed to reach the Talos API (port 50000). They must include the machine that runs Terraform. Defaults to `0.0.0.0/0`."
  type        = list(string)
  default     = null
}

variable "firewall_rules" {
  description = "Further inbound rules of all nodes. `protocol` is `tcp` or `udp`. An apply removes rules that were added out of band."
  type = list(object({
    protocol    = string
    from_port   = number
    to_port     = number
    cidr_blocks = list(string)
  }))
  default = null
}

################################################################################
# Nodes
################################################################################

variable "control_plane" {
  description = "Control-plane nodes. See the module `talos-cluster`."
  type = object({
    count        = optional(number, 3)
    machine_type = optional(string, "medium")
    disk_size    = optional(number)
    disk_type    = optional(string)
    zones        = optional(list(string))
  })
  default = {}
}

variable "worker_pools" {
  description = "Worker pools by name. See the module `talos-cluster`. The pool `database` is reserved for FoundationDB. Without it, FoundationDB shares the other pools."
  type = map(object({
    count           = optional(number)
    machine_type    = optional(string, "medium")
    disk_size       = optional(number)
    disk_type       = optional(string)
    zones           = optional(list(string))
    labels          = optional(map(string), {})
    annotations     = optional(map(string))
    taints          = optional(list(string))
    config_patches  = optional(list(string))
    order           = optional(number, 0)
    max_surge       = optional(number)
    max_unavailable = optional(number)
    talos_version   = optional(string)
    extensions      = optional(set(string))
    spot = optional(object({
      on_demand_base = optional(number)
      instance_types = optional(list(string))
      max_price      = optional(string)
    }))
    autoscaling = optional(object({
      min = number
      max = number
    }))
  }))

  validation {
    condition     = !contains(keys(var.worker_pools), "database") || try(var.worker_pools.database.count >= lookup(local.minimum_database_nodes, var.fdb_redundancy_mode, 0), true)
    error_message = "The pool `database` has too few nodes for FoundationDB's coordinators. It needs at least 1 node for `single`, 3 for `double`, 5 for `triple` and 9 for `three_data_hall`."
  }

  validation {
    condition     = try(var.worker_pools.database.spot, null) == null && try(var.worker_pools.database.autoscaling, null) == null
    error_message = "FoundationDB needs a fixed number of On-Demand Instances. Remove `spot` and `autoscaling` from the pool `database`."
  }

  validation {
    condition     = var.fdb_redundancy_mode != "three_data_hall" || try(var.worker_pools.database.count % 3 == 0, false)
    error_message = "`three_data_hall` distributes databases evenly over three zones. Set the `count` of the pool `database` to a multiple of 3, at least 9."
  }

  validation {
    condition     = !contains(keys(var.worker_pools), "database") || contains(try(coalesce(var.worker_pools.database.taints, []), []), "dedicated=database:NoSchedule")
    error_message = "Add the taint `dedicated=database:NoSchedule` to the pool `database`, so that other pods cannot run there."
  }
}

variable "fdb_redundancy_mode" {
  description = "FoundationDB's redundancy mode: `single`, `double`, `triple` or `three_data_hall`. The module checks that the pool `database` fits it."
  type        = string
  default     = "single"

  validation {
    condition     = contains(["single", "double", "triple", "three_data_hall"], var.fdb_redundancy_mode)
    error_message = "`fdb_redundancy_mode` must be `single`, `double`, `triple` or `three_data_hall`."
  }

  validation {
    condition     = var.fdb_redundancy_mode != "three_data_hall" || length(var.region.zones) == 3
    error_message = "`three_data_hall` needs a region with three zones. Choose another region or the mode `triple`, which does not survive the loss of a zone."
  }
}

################################################################################
# Talos
################################################################################

variable "talos_version" {
  description = "Talos version."
  type        = string
  default     = "v1.14.1"
}

variable "kubernetes_version" {
  description = "Kubernetes version."
  type        = string
  default     = "1.36.8"
}

variable "image" {
  description = "Image to boot nodes from: an AMI ID on AWS, an image name on Docker. Defaults to the official Talos image of `talos_version`."
  type        = string
  default     = null
}

variable "extensions" {
  description = "Names of Talos system extensions, such as `siderolabs/iscsi-tools`. Not supported on Docker."
  type        = set(string)
  default     = null
}

variable "schematic_id" {
  description = "ID of an Image Factory schematic of your own. Set it instead of `extensions`."
  type        = string
  default     = null
}

variable "accept_config_loss" {
  description = "Paths of the settings that the nodes may lose in the first update after an import, as the plan lists them."
  type        = set(string)
  default     = null
}

variable "accept_volume_loss" {
  description = "PersistentVolumeClaims that an update may leave without a node for their pods, as `NAMESPACE/NAME` or `NAMESPACE/*`. The data of a local volume is deleted with its node."
  type        = set(string)
  default     = null
}

variable "unchecked_disruption_budgets" {
  description = "PodDisruptionBudgets that an apply does not wait for before it deletes nodes, as `NAMESPACE/NAME` or `NAMESPACE/*`. Drains still respect them."
  type        = set(string)
  default     = null
}

variable "max_disruption" {
  description = "Most that an update may do to running nodes: `none`, `reboot` or `replace`. Defaults to `replace`."
  type        = string
  default     = null
}

variable "drain_timeout" {
  description = "Maximum time to drain a node, such as `30m`. Defaults to `15m`."
  type        = string
  default     = null
}

variable "config_patches" {
  description = "Talos machine config patches for all nodes, as YAML."
  type        = list(string)
  default     = []
}

variable "control_plane_patches" {
  description = "Talos machine config patches for control-plane nodes, as YAML. They are applied after `config_patches`."
  type        = list(string)
  default     = []
}

variable "config_patches_wo" {
  description = "Patches with secrets for all nodes, such as registry credentials. Terraform does not store them. To remove them from the nodes, set `[]`."
  type        = list(string)
  default     = null
  ephemeral   = true
  sensitive   = true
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
}

################################################################################
# Cloud integration
################################################################################

variable "cloud_integration" {
  description = "Whether the cluster has a cloud controller manager, and an issuer of tokens for pods. Defaults to the provider's choice. Not supported on Docker."
  type        = bool
  default     = null
}

variable "oidc_issuer_url" {
  description = "URL of the issuer of service-account tokens, where you publish the output `oidc_documents`. On AWS, it defaults to a public bucket that the provider creates."
  type        = string
  default     = null
}

variable "delete_volumes" {
  description = "Whether to delete the volumes of PersistentVolumes with the cluster. Apply it before you destroy the cluster. Defaults to `false`."
  type        = bool
  default     = null
}

variable "disk_encryption" {
  description = "Whether Talos encrypts the disks of the nodes. Use it on DigitalOcean, which does not. It cannot be changed on an existing cluster. Defaults to `false`."
  type        = bool
  default     = null
}

variable "registry_credentials" {
  description = "Whether kubelets pull images from the cloud's registry with the identity of their node. Defaults to the provider's choice."
  type        = bool
  default     = null
}

variable "aws" {
  description = "Settings of a cluster on AWS: the block `aws` of `inferadb_cluster`."
  type = object({
    permissions_boundary           = optional(string)
    control_plane_instance_profile = optional(string)
    worker_instance_profile        = optional(string)
    autoscaling_role_arn           = optional(string)
    disk_kms_key_arn               = optional(string)
  })
  default = null
}

variable "gcp" {
  description = "Settings of a cluster on Google Cloud: the block `gcp` of `inferadb_cluster`."
  type = object({
    control_plane_service_account = optional(string)
    worker_service_account        = optional(string)
    disk_kms_key_name             = optional(string)
  })
  default = null
}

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
}

################################################################################
# Backup
################################################################################

variable "backup" {
  description = "Bucket for FoundationDB backups, or `null` for none. See the module `fdb-backup`. `name` defaults to `PREFIX-ENVIRONMENT-REGION-fdb-backup`. Unless `replicate` is `false`, backups are replicated to the region's `backup_replica_region`, by a role with `permissions_boundary`."
  type = object({
    name                  = optional(string)
    bucket_prefix         = optional(string, "inferadb")
    noncurrent_days       = optional(number, 30)
    lock_mode             = optional(string)
    abort_incomplete_days = optional(number, 7)
    archive_after_days    = optional(number)
    retention_days        = optional(number)
    replicate             = optional(bool, true)
    permissions_boundary  = optional(string)
    replica_name          = optional(string)
    replica_account_id    = optional(string)
    keep_backups          = optional(bool, false)
    force_destroy         = optional(bool, false)
    timeouts = optional(object({
      create = optional(string)
      read   = optional(string)
      update = optional(string)
      delete = optional(string)
    }))
  })
  default = {}
}

################################################################################
# Snapshots
################################################################################

variable "node_generations" {
  description = "Generations by node name, such as `{ general-0 = 1 }`. Each defaults to 0. Raise a number to replace that node."
  type        = map(number)
  default     = null
}

variable "ca_generation" {
  description = "Generation of the Talos and Kubernetes CAs. Defaults to 0. Raise it to rotate them, which replaces all nodes and revokes all kubeconfigs and talosconfigs."
  type        = number
  default     = null
}

variable "etcd_snapshots" {
  description = "Bucket for snapshots of etcd, which are taken before upgrades and before control-plane nodes are removed. It also stores the cluster's secrets, so it needs a customer managed KMS key: as its default encryption or as `kms_key_arn`."
  type = object({
    bucket                = string
    expected_bucket_owner = optional(string)
    prefix                = optional(string)
    keep                  = optional(number, 10)
    kms_key_arn           = optional(string)
  })
  default = null
}

variable "restore_from" {
  description = "Snapshot of etcd to create the cluster from. It has no effect on an existing cluster."
  type = object({
    bucket                = string
    expected_bucket_owner = optional(string)
    key                   = string
    secrets_key           = optional(string)
  })
  default = null
}

################################################################################
# General
################################################################################

variable "secrets_in_state" {
  description = "Whether the state has the cluster's CA keys and tokens. With `false`, the cloud's secret store has them. Defaults to `true`."
  type        = bool
  default     = null
}

variable "secrets_wo" {
  description = "CA keys and tokens to create the cluster with, from `talosctl gen secrets`. Requires `secrets_in_state = false`."
  type        = string
  default     = null
  ephemeral   = true
  sensitive   = true
}

variable "credentials_in_state" {
  description = "Whether to store `kubeconfig` and `talosconfig` in the state. Defaults to `false`."
  type        = bool
  default     = null
}

variable "deletion_protection" {
  description = "Prevents the cluster and the backup store from being destroyed or replaced. Set it to `false` and apply before you destroy them."
  type        = bool
  default     = false
}

variable "timeouts" {
  description = "Timeouts of the operations on a cluster, such as `4h`. Defaults to the provider's timeouts."
  type = object({
    create = optional(string)
    read   = optional(string)
    update = optional(string)
    delete = optional(string)
  })
  default = null
}

variable "region_timeouts" {
  description = "Timeouts of the operations on a region. Defaults to the provider's timeouts."
  type = object({
    create = optional(string)
    read   = optional(string)
    update = optional(string)
    delete = optional(string)
  })
  default = null
}

variable "tags" {
  description = "Tags for all objects, in addition to the provider's `default_tags`."
  type        = map(string)
  default     = {}
}
