# The module `platform` describes and checks each of these.

variable "name" {
  description = "As in `platform`."
  type        = string
}

variable "profile" {
  description = "As in `platform`."
  type        = string
}

variable "components" {
  description = "As in `platform`."
  type        = set(string)
  default     = []
  nullable    = false
}

variable "accepted_bugs" {
  description = "As in `platform`."
  type        = set(string)
  default     = []
  nullable    = false
}

variable "region" {
  description = "As in `platform`."
  type        = string
  default     = null
}

variable "zones" {
  description = "As in `platform`."
  type        = list(string)
  default     = null
}

variable "cidr_block" {
  description = "As in `platform`."
  type        = string
}

variable "pod_cidr" {
  description = "As in `platform`."
  type        = string
  default     = "10.244.0.0/16"
  nullable    = false
}

variable "service_cidr" {
  description = "As in `platform`."
  type        = string
  default     = "10.96.0.0/12"
  nullable    = false
}

variable "admin_cidrs" {
  description = "As in `platform`."
  type        = list(string)
  default     = null
}

variable "allowed_client_cidrs" {
  description = "As in `platform`."
  type        = list(string)
  default     = null
}

variable "domain" {
  description = "As in `platform`."
  type        = string
  default     = null
}

variable "dns_record" {
  description = "As in `platform`."
  type        = string
  default     = "api"
  nullable    = false
}

variable "failover" {
  description = "As in `platform`."
  type        = string
  default     = null
}

variable "talos_version" {
  description = "As in `platform`."
  type        = string
}

variable "kubernetes_version" {
  description = "As in `platform`."
  type        = string
}

variable "control_plane" {
  description = "As in `platform`."
  type        = any
  default     = { count = 3 }
  nullable    = false
}

variable "worker_pools" {
  description = "As in `platform`."
  type        = any
  default     = { general = { count = 3, machine_type = "large" } }
  nullable    = false
}

variable "apps" {
  description = "As in `platform`."
  type        = map(map(bool))
  default     = {}
  nullable    = false
}

variable "database" {
  description = "As in `platform`."
  type        = object({ redundancy = string, volume_size = string })
  default     = null
}

variable "backup" {
  description = "As in `platform`."
  type        = map(number)
  default     = {}
  nullable    = false
}

variable "backup_region" {
  description = "As in `platform`."
  type        = string
  default     = null
}

variable "regions" {
  description = "As in `platform`."
  type        = map(object({ service_cidr = string, backup_region = string, region = optional(string) }))
  default     = {}
  nullable    = false
}

variable "active_region" {
  description = "As in `platform`."
  type        = string
  default     = null
}

variable "secrets_region" {
  description = "As in `platform`."
  type        = string
  default     = null
}

variable "talos_patches" {
  description = "As in `platform`."
  type        = string
  default     = null
}

variable "deletion_protection" {
  description = "As in `platform`."
  type        = bool
  default     = null
}

variable "destroy_if_unreachable" {
  description = "As in `platform`."
  type        = bool
  default     = null
}

variable "permissions_boundary" {
  description = "As in `platform`."
  type        = string
  default     = null
}

variable "git_url" {
  description = "As in `platform`."
  type        = string
}

variable "flux" {
  description = "As in `platform`."
  type        = map(string)
}

variable "secrets" {
  description = "As in `platform`."
  type        = map(map(string))
  default     = null
  ephemeral   = true
  sensitive   = true
}

variable "secrets_version" {
  description = "As in `platform`."
  type        = number
  default     = 1
  nullable    = false
}

variable "accept_data_loss" {
  description = "As in `platform`."
  type        = set(string)
  default     = null
}
