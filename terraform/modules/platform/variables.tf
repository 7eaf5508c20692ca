variable "name" {
  description = "Name of the region, such as `nyc1`. The cluster's name is `ENVIRONMENT-NAME`."
  type        = string
}

variable "profile" {
  description = "`dev`, `trial`, `staging` or `production`. It selects the Talos patches, and must be the profile of the folder in `flux.path`. It cannot change later."
  type        = string
}

variable "cloud" {
  description = "`aws`, `digitalocean`, `docker` or `gcp`. It must be the cloud of the folder in `flux.path`. On AWS, also call the module `workload-roles`."
  type        = string

  validation {
    condition     = contains(["aws", "digitalocean", "docker", "gcp"], var.cloud)
    error_message = "`cloud` must be `aws`, `digitalocean`, `docker` or `gcp`. On existing machines, use the resources `inferadb_cluster` and `inferadb_flux`."
  }
}

variable "region" {
  description = "The cloud's region, such as `fra1`. Defaults to the one that `name` stands for."
  type        = string
  default     = null
}

variable "zones" {
  description = "Availability zones. Defaults to the first three of the cloud's region."
  type        = list(string)
  default     = null
}

variable "cidr_block" {
  description = "CIDR block of the region's network."
  type        = string
}

variable "pod_cidr" {
  description = "CIDR block for pods. A change replaces the cluster."
  type        = string
  default     = "10.244.0.0/16"
  nullable    = false
}

variable "service_cidr" {
  description = "CIDR block for services. A change replaces the cluster."
  type        = string
  default     = "10.96.0.0/12"
  nullable    = false
}

variable "admin_cidrs" {
  description = "CIDR blocks allowed to reach the APIs of Kubernetes and Talos. Include the address that Terraform connects from. Required on a cloud."
  type        = list(string)
  default     = null

  validation {
    condition     = (var.admin_cidrs == null) == (var.cloud == "docker")
    error_message = "Set `admin_cidrs` on a cloud, such as `[\"203.0.113.7/32\"]`. Leave it out on Docker, which has no firewall."
  }
}

variable "allowed_client_cidrs" {
  description = "CIDR blocks allowed to reach the apps. Write `[\"0.0.0.0/0\"]` for everybody. Required on a cloud."
  type        = list(string)
  default     = null

  validation {
    condition     = (var.allowed_client_cidrs == null) == (var.cloud == "docker")
    error_message = "Set `allowed_client_cidrs` on a cloud, such as `[\"0.0.0.0/0\"]` for everybody. Leave it out on Docker, where only this machine reaches the apps."
  }

  validation {
    condition     = var.allowed_client_cidrs == null || try(length([for cidr in var.allowed_client_cidrs : cidrhost(cidr, 0)]) > 0, false)
    error_message = "`allowed_client_cidrs` needs at least one CIDR block, and each needs a prefix length, as in `203.0.113.7/32`."
  }
}

variable "talos_version" {
  description = "Talos version, such as `v1.14.1`. A change upgrades the nodes in place."
  type        = string
}

variable "kubernetes_version" {
  description = "Kubernetes version, such as `1.36.8`. A change upgrades the cluster in place."
  type        = string
}

# With an `object` type, Terraform would drop a misspelled key. The module `talos-cluster` checks the types of these two.
variable "control_plane" {
  description = "Control-plane nodes, with the keys of this variable in the module `talos-cluster`."
  type        = any
  default     = { count = 3 }
  nullable    = false

  validation {
    condition     = try(length(setsubtract(keys(var.control_plane), local.control_plane_keys)) == 0, false)
    error_message = "`control_plane` must be an object with some of the keys `${join("`, `", sort(local.control_plane_keys))}`."
  }
}

variable "worker_pools" {
  description = "Worker pools by name, with the keys of this variable in the module `talos-cluster`."
  type        = any
  default     = { general = { count = 3, machine_type = "large" } }
  nullable    = false

  validation {
    condition     = try(alltrue([for name in keys(var.worker_pools) : length(setsubtract(keys(var.worker_pools[name]), local.worker_pool_keys)) == 0]), false)
    error_message = "`worker_pools` must map each name to an object with some of the keys `${join("`, `", sort(local.worker_pool_keys))}`."
  }
}

variable "talos_patches" {
  description = "Directory with your own machine config patches, as for `directory` in the module `talos-patches`."
  type        = string
  default     = null
}

variable "deletion_protection" {
  description = "Whether to refuse to destroy or replace the cluster. Defaults to `true` with the profile `production`."
  type        = bool
  default     = null
}

variable "destroy_if_unreachable" {
  description = "Whether a destroy gives up a cluster that does not respond, although a workload may hold it. Apply it first."
  type        = bool
  default     = null
}

variable "permissions_boundary" {
  description = "On AWS, the ARN of the policy that limits the roles of the nodes."
  type        = string
  default     = null
}

variable "git_url" {
  description = "URL of the Git repository with the cluster's folder, which starts with `https://` or `ssh://`."
  type        = string
}

variable "flux" {
  description = "`path` is the cluster's folder, from the root of the repository. `branch`, `checkout`, `follow_branch`, `manifests_url` and `manifests_sha256` are the attributes of `inferadb_flux`, and `timeout` limits its wait."
  type        = map(string)

  validation {
    condition     = length(setsubtract(keys(var.flux), ["branch", "checkout", "follow_branch", "manifests_sha256", "manifests_url", "path", "timeout"])) == 0
    error_message = "`flux` only takes the keys `branch`, `checkout`, `follow_branch`, `manifests_sha256`, `manifests_url`, `path` and `timeout`."
  }

  validation {
    condition     = can(var.flux.path)
    error_message = "`flux` needs the key `path`."
  }
}

variable "secrets" {
  description = "Secrets by `NAMESPACE/NAME`, which reach no state and no plan. `flux-system` has Flux' credentials for Git, `secret-store/NAME` a secret of the platform, and `APP/env` an app's variables. Null keeps the Secrets that exist."
  type        = map(map(string))
  default     = null
  ephemeral   = true
  sensitive   = true
}

variable "digitalocean_controller_token" {
  description = "API token with which the cluster's controllers manage volumes and nodes. Do not use Terraform's own. Required on DigitalOcean."
  type        = string
  default     = null
  ephemeral   = true
  sensitive   = true
}

variable "secrets_version" {
  description = "Version of `secrets` and `digitalocean_controller_token`. Raise it after you have changed or removed one."
  type        = number
  default     = 1
  nullable    = false
}

variable "accept_data_loss" {
  description = "Volume claims that a change of the folder may delete with their data, as `NAMESPACE/NAME`. An entry only counts in the apply that adds it."
  type        = set(string)
  default     = null
}
