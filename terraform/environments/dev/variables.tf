variable "regions" {
  description = "The region `local`, with the CIDR blocks of its network, pods and services. The Docker host must not use them. `ports` are the host ports of the ingress. Set `talos_patches` to `until-v1.13` for a cluster that was created with Talos v1.13 or earlier. Raise a number in `node_generations` to replace that node, and `ca_generation` to rotate the CAs."
  type = map(object({
    cidr_block       = string
    pod_cidr         = optional(string, "10.105.0.0/16")
    service_cidr     = optional(string, "10.205.0.0/16")
    ports            = optional(map(number))
    talos_patches    = optional(string, "since-v1.14")
    node_generations = optional(map(number))
    ca_generation    = optional(number)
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
    count        = number
    machine_type = string
    labels       = optional(map(string), {})
    taints       = optional(list(string))
    order        = optional(number, 0)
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

variable "image_repository" {
  description = "Registry and path of the images `engine`, `control` and `dashboard`. Defaults to `ghcr.io/inferadb`."
  type        = string
  default     = null
}

variable "settings" {
  description = "Settings of the environment for the output `cluster_settings`, in addition to those that Terraform derives."
  type        = map(string)
}
