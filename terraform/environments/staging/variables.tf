variable "allowed_account_ids" {
  description = "AWS accounts that Terraform can use. With credentials of another account, it stops without any changes. Defaults to all accounts."
  type        = list(string)
  default     = null
}

variable "regions" {
  description = "Regions to create, by their names in `regions.tf`. The CIDR blocks of networks, pods and services must not overlap with those of any region. `failover` is `PRIMARY` in one region, and `SECONDARY` in the others. `force_destroy` deletes volumes, backups, logs, traces and metrics with the region. Apply it before you remove the region. Set `talos_patches` to `until-v1.13` for a cluster that was created with Talos v1.13 or earlier. Set `oidc_issuer_url` if your account blocks public buckets. `restore_from` is the etcd snapshot from which a new cluster is created. Raise a number in `node_generations` to replace that node, and `ca_generation` to rotate the CAs. The module `regional-stack` describes the other attributes."
  type = map(object({
    cidr_block       = string
    pod_cidr         = string
    service_cidr     = string
    failover         = optional(string)
    force_destroy    = optional(bool, false)
    talos_patches    = optional(string, "since-v1.14")
    node_generations = optional(map(number))
    ca_generation    = optional(number)

    cert_sans            = optional(list(string))
    api_hostname         = optional(string)
    image                = optional(string)
    registry_credentials = optional(bool)
    gcp = optional(object({
      control_plane_service_account = optional(string)
      worker_service_account        = optional(string)
      disk_kms_key_name             = optional(string)
    }))
    ingress_size_unit            = optional(number)
    ingress_idle_timeout_seconds = optional(number)
    aws = optional(object({
      control_plane_instance_profile = optional(string)
      worker_instance_profile        = optional(string)
      autoscaling_role_arn           = optional(string)
      disk_kms_key_arn               = optional(string)
    }))

    oidc_issuer_url = optional(string)
    restore_from = optional(object({
      bucket                = string
      key                   = string
      secrets_key           = optional(string)
      expected_bucket_owner = optional(string)
    }))
  }))

  validation {
    condition     = alltrue([for name in concat(keys(var.regions), keys(var.drill_regions)) : contains(keys(local.known_regions), name)])
    error_message = "`regions` contains an unknown region. Use ${join(", ", keys(local.known_regions))}, or add a region as docs/adding-regions.md describes."
  }

  validation {
    condition     = length(setintersection(keys(var.regions), keys(var.drill_regions))) == 0
    error_message = "A region in `drill_regions` is also in `regions`. A drill deletes its region at the end, so choose another one in drill.tfvars."
  }

  # CIDR blocks overlap if they are equal after shortening both to the shorter prefix.
  validation {
    condition = alltrue(flatten([
      for blocks in [flatten([for regions in [var.regions, var.drill_regions] : [for region in values(regions) : [region.cidr_block, region.pod_cidr, region.service_cidr]]])] : [
        for index, a in blocks : [
          for b in slice(blocks, index + 1, length(blocks)) : try(
            cidrhost("${split("/", a)[0]}/${min(split("/", a)[1], split("/", b)[1])}", 0) != cidrhost("${split("/", b)[0]}/${min(split("/", a)[1], split("/", b)[1])}", 0),
            true,
          )
        ]
      ]
    ]))
    error_message = "CIDR blocks in `regions` overlap. Networks, pods and services of all regions are connected, so each needs its own CIDR block. docs/adding-regions.md lists those in use."
  }

  validation {
    condition = (
      alltrue([for region in values(var.regions) : region.failover == null || try(contains(["PRIMARY", "SECONDARY"], region.failover), false)]) &&
      length([for region in values(var.regions) : region if region.failover == null]) <= (length(var.regions) == 1 ? 1 : 0) &&
      length([for region in values(var.regions) : region if region.failover == "PRIMARY"]) <= 1 &&
      (!contains(values(var.regions)[*].failover, "SECONDARY") || contains(values(var.regions)[*].failover, "PRIMARY"))
    )
    error_message = "Failover needs one `PRIMARY` region, and `SECONDARY` in all others. A single region can omit `failover`."
  }
}

variable "drill_regions" {
  description = "Temporary regions of a disaster recovery drill, in addition to `regions`. An apply without them deletes them, with their volumes and the content of their buckets."
  type = map(object({
    cidr_block   = string
    pod_cidr     = string
    service_cidr = string
  }))
  default  = {}
  nullable = false
}

variable "dns_zone" {
  description = "Domain of an existing public Route 53 zone."
  type        = string
}

variable "dns_record" {
  description = "Name of the public DNS record, relative to `dns_zone`."
  type        = string
}

variable "allowed_client_cidrs" {
  description = "CIDR blocks of the clients that the gateway admits to all routes but `/healthz`. List only clients that you trust: see docs/images.md."
  type        = list(string)
  nullable    = false
}

variable "single_nat_gateway" {
  description = "Whether each region on AWS has one NAT gateway instead of one in each zone. This costs less, but no node reaches the internet while that zone has an outage."
  type        = bool
}

variable "public_endpoint" {
  description = "Whether the API load balancers have public addresses, for Terraform runs outside the tailnet. It cannot change on an existing cluster."
  type        = bool
  default     = false
  nullable    = false
}

variable "kubernetes_api_allowed_cidrs" {
  description = "CIDR blocks allowed to reach the Kubernetes API, in addition to the region's network with its subnet routers. With `public_endpoint`, they must include the machine that runs Terraform. The API also requires a client certificate."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for range in var.kubernetes_api_allowed_cidrs : can(cidrnetmask(range))])
    error_message = "`kubernetes_api_allowed_cidrs` must contain IPv4 CIDR blocks, such as `203.0.113.0/24`."
  }

  validation {
    condition     = length(var.kubernetes_api_allowed_cidrs) > 0 || (var.tailscale != null && !var.public_endpoint && alltrue(values(local.has)[*].private))
    error_message = "With `public_endpoint`, on DigitalOcean or without `tailscale`, `kubernetes_api_allowed_cidrs` must contain the CIDR block that Terraform connects from."
  }
}

variable "talos_api_allowed_cidrs" {
  description = "CIDR blocks allowed to reach the Talos API, in addition to the region's network with its subnet routers. With `public_endpoint`, they must include the machine that runs Terraform. The API also requires a client certificate."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for range in var.talos_api_allowed_cidrs : can(cidrnetmask(range))])
    error_message = "`talos_api_allowed_cidrs` must contain IPv4 CIDR blocks, such as `203.0.113.0/24`."
  }

  validation {
    condition     = length(var.talos_api_allowed_cidrs) > 0 || (var.tailscale != null && !var.public_endpoint && alltrue(values(local.has)[*].private))
    error_message = "With `public_endpoint`, on DigitalOcean or without `tailscale`, `talos_api_allowed_cidrs` must contain the CIDR block that Terraform connects from."
  }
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

variable "permissions_boundary" {
  description = "ARN of the policy that limits the permissions of the IAM roles of nodes, pods, backup replication and subnet routers. Defaults to the policy that terraform/accounts creates."
  type        = string
  default     = null
}

variable "control_plane" {
  description = "Control-plane nodes of each region. `disk_type` applies only on AWS."
  type = object({
    count        = number
    machine_type = string
    disk_size    = optional(number)
    disk_type    = optional(string)
  })
}

variable "worker_pools" {
  description = "Worker pools of each region. `database` is reserved for FoundationDB, `stateless` is for pods that tolerate Spot Instances, and `general` is for everything else. Give new pools a higher `order` than existing ones. `disk_type` applies only on AWS."
  type = map(object({
    count           = optional(number)
    machine_type    = string
    disk_size       = optional(number)
    disk_type       = optional(string)
    labels          = optional(map(string), {})
    taints          = optional(list(string))
    order           = optional(number, 0)
    annotations     = optional(map(string))
    config_patches  = optional(list(string))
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
}

variable "fdb_redundancy_mode" {
  description = "FoundationDB's redundancy mode: `single`, `double`, `triple` or `three_data_hall`."
  type        = string
}

variable "size" {
  description = "Size of the database: `standard`, or one of `sizes`. Set it with `flux inferadb init --size`, which also updates the clusters' settings. It cannot change on an existing database."
  type        = string
  default     = "standard"
  nullable    = false

  validation {
    condition     = contains(concat(["standard"], keys(var.sizes)), var.size)
    error_message = "`size` must be one of: ${join(", ", concat(["standard"], keys(var.sizes)))}."
  }
}

variable "sizes" {
  description = "Sizes besides `standard`, by name. Each replaces the `count` of the pool `database`, `fdb_redundancy_mode` and `costs.monthly_limit`."
  type = map(object({
    database_nodes      = number
    fdb_redundancy_mode = string
    monthly_limit       = number
  }))
  default  = {}
  nullable = false
}

variable "backup" {
  description = "Buckets for FoundationDB backups, or `null` for none. See the module `fdb-backup`. `replica_account_id` is a second account for the replicas: docs/backups.md."
  type = object({
    noncurrent_days       = number
    lock_mode             = optional(string)
    archive_after_days    = optional(number)
    retention_days        = optional(number)
    replicate             = optional(bool, true)
    replica_account_id    = optional(string)
    abort_incomplete_days = optional(number)
    timeouts = optional(object({
      create = optional(string)
      read   = optional(string)
      update = optional(string)
      delete = optional(string)
    }))
    force_destroy = optional(bool, false)
  })
}

variable "keep_backups" {
  description = "Whether a destroy keeps buckets that contain backups, even with `force_destroy`. `flux inferadb destroy` sets it."
  type        = bool
  default     = false
}

variable "etcd_snapshots" {
  description = "Existing bucket for the clusters' secrets and for snapshots of etcd, or `null` for none. Without the secrets, no snapshot can be restored. The guide \"Disaster recovery\" describes the bucket."
  type = object({
    bucket                = string
    prefix                = optional(string)
    keep                  = optional(number, 10)
    expected_bucket_owner = optional(string)
    kms_key_arn           = optional(string)
  })
  default = null

  validation {
    condition     = var.permissions_boundary != null || try(startswith(var.etcd_snapshots.bucket, "${var.bucket_prefix}-${local.environment}-"), true)
    error_message = "The name of the bucket in `etcd_snapshots` must start with `${var.bucket_prefix}-${local.environment}-`, because the permissions boundary allows no other buckets. Use such a bucket, or set your own `permissions_boundary`."
  }
}

variable "bucket_prefix" {
  description = "Prefix of all bucket names. Change it, here and in terraform/accounts, if another account already uses the names."
  type        = string
  default     = "inferadb"

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,14}[a-z0-9])?$", var.bucket_prefix))
    error_message = "`bucket_prefix` must have 1 to 16 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }
}

variable "talos_version" {
  description = "Talos version."
  type        = string
}

variable "kubernetes_version" {
  description = "Kubernetes version."
  type        = string
}

variable "active_region" {
  description = "Region whose database accepts writes. Defaults to the region that is not `SECONDARY`. It only affects `cluster_settings`: see docs/runbooks/region-failover.md."
  type        = string
  default     = null

  validation {
    condition     = var.active_region == null ? true : contains(concat(keys(var.regions), keys(var.drill_regions)), var.active_region)
    error_message = "`active_region` must be one of `regions`."
  }
}

variable "extensions" {
  description = "Names of Talos system extensions, such as `siderolabs/iscsi-tools`."
  type        = set(string)
  default     = null
}

variable "schematic_id" {
  description = "ID of an Image Factory schematic of your own. Set it instead of `extensions`."
  type        = string
  default     = null
}

variable "config_patches" {
  description = "Talos machine config patches for all nodes, as YAML. They are applied after those in terraform/talos."
  type        = list(string)
  default     = []
}

variable "control_plane_patches" {
  description = "Talos machine config patches for control-plane nodes, as YAML. They are applied last."
  type        = list(string)
  default     = []
}

variable "tags" {
  description = "Tags for the objects of regions, clusters and backup stores."
  type        = map(string)
  default     = {}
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

variable "image_repository" {
  description = "Registry and path of the images `engine`, `control` and `dashboard`. Defaults to `ghcr.io/inferadb`."
  type        = string
  default     = null
}

variable "settings" {
  description = "Settings of the environment for the output `cluster_settings`, in addition to those that Terraform derives."
  type        = map(string)
}

variable "observability_retention_days" {
  description = "Days after which the buckets of each region delete logs, traces and metrics."
  type = object({
    logs    = number
    traces  = number
    metrics = number
  })
}

variable "deletion_protection" {
  description = "Prevents clusters and backup stores from being destroyed or replaced. Set it to `false` and apply before you destroy them."
  type        = bool
}

variable "tailscale" {
  description = "Tailscale subnet routers in each region, or `null` for none. `auth_key_secret` is the name of a secret in AWS Secrets Manager with the tailnet's auth key. `flux inferadb bootstrap` stores it in each region."
  type = object({
    auth_key_secret = string
  })
  default = null
}

variable "costs" {
  description = "Monthly budget in US dollars, and the email addresses that are notified. `urgent_emails` are only notified when the budget is exceeded. docs/cost-estimation.md lists the expected costs."
  type = object({
    monthly_limit = number
    emails        = list(string)
    urgent_emails = optional(list(string), [])
  })
}

variable "machine_types" {
  description = "Machine types by cloud, and by `control_plane` or the name of a pool. They replace `machine_type` in the regions of that cloud."
  type        = map(map(string))
  default     = {}
  nullable    = false
}

variable "gcp_project" {
  description = "ID of the project with the regions on Google Cloud."
  type        = string
  default     = null

  validation {
    condition     = var.gcp_project != null || !contains(local.clouds, "gcp")
    error_message = "A region is on Google Cloud. Set `gcp_project`, as docs/choosing-clouds.md describes."
  }
}

# The placeholder of gcp.tf does not use it.
# tflint-ignore: terraform_unused_declarations
variable "gcp_billing_account" {
  description = "ID of the billing account of `gcp_project`, or `null` for no budget on Google Cloud."
  type        = string
  default     = null

  validation {
    condition     = local.has_google_provider || (var.gcp_billing_account == null && !contains(local.clouds, "gcp"))
    error_message = "`gcp.tf` is the placeholder. If a region is on Google Cloud, run `flux inferadb init ${local.environment}`. Otherwise, remove `gcp_billing_account`."
  }
}

variable "digitalocean_team" {
  description = "UUID of the team with the regions on DigitalOcean. With the token of another team, Terraform stops without any changes."
  type        = string
  default     = null

  validation {
    condition     = var.digitalocean_team != null || !contains(local.clouds, "digitalocean")
    error_message = "A region is on DigitalOcean. Set `digitalocean_team`, as docs/choosing-clouds.md describes."
  }
}

variable "digitalocean_controller_token" {
  description = "API token for the cloud controller manager and the volume driver on DigitalOcean. The state and the clusters contain it, so do not use Terraform's own."
  type        = string
  default     = null
  sensitive   = true

  validation {
    condition     = (var.digitalocean_controller_token != null && var.digitalocean_controller_token != "") || !contains(local.clouds, "digitalocean")
    error_message = "A region is on DigitalOcean. Set `TF_VAR_digitalocean_controller_token` in your shell, as docs/choosing-clouds.md describes."
  }
}
