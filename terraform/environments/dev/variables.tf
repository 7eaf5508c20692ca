variable "regions" {
  description = "The region `local`, with the CIDR blocks of its network, pods and services. The Docker host must not use them. `ports` are the host ports of the ingress. Set `talos_patches` to `until-v1.13` for a cluster that was created with Talos v1.13 or earlier. Raise a number in `node_generations` to replace that node, and `ca_generation` to rotate the CAs. The module `regional-stack` describes the other attributes."
  type = map(object({
    cidr_block       = string
    pod_cidr         = optional(string, "10.105.0.0/16")
    service_cidr     = optional(string, "10.205.0.0/16")
    ports            = optional(map(number))
    talos_patches    = optional(string, "since-v1.14")
    node_generations = optional(map(number))
    ca_generation    = optional(number)

    cert_sans = optional(list(string))
  }))

  validation {
    condition     = alltrue([for name in keys(var.regions) : contains(keys(local.known_regions), name)])
    error_message = "`regions` can only contain `local`."
  }
}

variable "control_plane" {
  description = "Control-plane nodes."
  type = object({
    count        = number
    machine_type = string
  })
}

variable "worker_pools" {
  description = "Worker pools by name."
  type = map(object({
    count           = number
    machine_type    = string
    labels          = optional(map(string), {})
    taints          = optional(list(string))
    order           = optional(number, 0)
    annotations     = optional(map(string))
    config_patches  = optional(list(string))
    max_surge       = optional(number)
    max_unavailable = optional(number)
    talos_version   = optional(string)
  }))
}

variable "fdb_redundancy_mode" {
  description = "FoundationDB's redundancy mode."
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

variable "talos_image" {
  description = "Image of the nodes. Defaults to the official Talos image of `talos_version`."
  type        = string
  default     = null
}

variable "load_balancer_image" {
  description = "Image of the load balancers. Defaults to the official HAProxy image."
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
