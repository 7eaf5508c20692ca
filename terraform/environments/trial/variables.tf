variable "allowed_account_ids" {
  description = "AWS accounts that Terraform can use. With credentials of another account, it stops without any changes. Defaults to all accounts."
  type        = list(string)
  default     = null
}

variable "regions" {
  description = "The region, by its name in `regions.tf`, with the CIDR blocks of its network, pods and services. Set `talos_patches` to `until-v1.13` for a cluster that was created with Talos v1.13 or earlier. Set `oidc_issuer_url` if your account blocks public buckets. Raise a number in `node_generations` to replace that node, and `ca_generation` to rotate the CAs. The module `regional-stack` describes the other attributes."
  type = map(object({
    cidr_block       = string
    pod_cidr         = string
    service_cidr     = string
    talos_patches    = optional(string, "since-v1.14")
    node_generations = optional(map(number))
    ca_generation    = optional(number)

    cert_sans            = optional(list(string))
    api_hostname         = optional(string)
    image                = optional(string)
    registry_credentials = optional(bool)
    aws = optional(object({
      control_plane_instance_profile = optional(string)
      worker_instance_profile        = optional(string)
      autoscaling_role_arn           = optional(string)
      disk_kms_key_arn               = optional(string)
    }))

    oidc_issuer_url = optional(string)
  }))

  validation {
    condition     = length(var.regions) == 1 && alltrue([for name in keys(var.regions) : contains(keys(local.known_regions), name)])
    error_message = "A trial has one region. Choose one of ${join(", ", keys(local.known_regions))}, or use staging for more."
  }

  validation {
    condition     = alltrue([for name in keys(var.regions) : try(local.known_regions[name].provider_type == "aws", true)])
    error_message = "A trial runs on AWS. Use the region's module `aws` in `regions.tf`, or use staging for another cloud."
  }
}

variable "allowed_client_cidrs" {
  description = "CIDR blocks allowed to reach the ingress load balancer and InferaDB, such as your own address with `/32`. List only clients that you trust: see docs/images.md."
  type        = list(string)
  nullable    = false

  validation {
    condition     = length(var.allowed_client_cidrs) > 0
    error_message = "`allowed_client_cidrs` is empty. Add your own address, such as `203.0.113.7/32`."
  }
}

variable "kubernetes_api_allowed_cidrs" {
  description = "CIDR blocks allowed to reach the Kubernetes API. Include the machine that runs Terraform. Defaults to `allowed_client_cidrs`."
  type        = list(string)
  default     = []
  nullable    = false
}

variable "talos_api_allowed_cidrs" {
  description = "CIDR blocks allowed to reach the Talos API. Include the machine that runs Terraform. Defaults to `allowed_client_cidrs`."
  type        = list(string)
  default     = []
  nullable    = false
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
  description = "ARN of the policy that limits the permissions of the IAM roles of nodes and pods. Defaults to the policy that terraform/accounts creates."
  type        = string
  default     = null
}

variable "control_plane" {
  description = "Control-plane nodes."
  type = object({
    count        = number
    machine_type = string
    disk_size    = optional(number)
    disk_type    = optional(string)
  })
}

variable "worker_pools" {
  description = "Worker pools by name."
  type = map(object({
    count           = number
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
  }))
}

variable "fdb_redundancy_mode" {
  description = "FoundationDB's redundancy mode: `single`, `double`, `triple` or `three_data_hall`."
  type        = string
}

variable "talos_version" {
  description = "Talos version."
  type        = string
}

variable "kubernetes_version" {
  description = "Kubernetes version."
  type        = string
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

variable "costs" {
  description = "Monthly budget in US dollars, and the email addresses that are notified. `urgent_emails` are only notified when the budget is exceeded. docs/cost-estimation.md lists the expected costs."
  type = object({
    monthly_limit = number
    emails        = list(string)
    urgent_emails = optional(list(string), [])
  })
}
