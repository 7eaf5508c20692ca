variable "profile" {
  description = "Profile of the environment: `dev`, `trial`, `staging` or `production`."
  type        = string

  validation {
    condition     = contains(["dev", "trial", "staging", "production"], var.profile)
    error_message = "`profile` must be `dev`, `trial`, `staging` or `production`."
  }
}

variable "variant" {
  description = "`since-v1.14`, or `until-v1.13` for a cluster that was created with Talos v1.13 or earlier."
  type        = string
  default     = "since-v1.14"
  nullable    = false

  validation {
    condition     = contains(["since-v1.14", "until-v1.13"], var.variant)
    error_message = "`variant` must be `since-v1.14` or `until-v1.13`."
  }
}

variable "oidc" {
  description = "OpenID Connect provider with which people log in to Kubernetes. `roles` lists the issuer's groups for `admins`, `database_admins`, `operators` and `viewers`. Needs the variant `since-v1.14`."
  type = object({
    issuer_url            = string
    client_id             = string
    username_claim        = optional(string, "email")
    groups_claim          = optional(string, "groups")
    certificate_authority = optional(string)
    roles                 = map(list(string))
  })
  default = null

  validation {
    condition     = var.oidc == null || var.variant == "since-v1.14"
    error_message = "`oidc` needs a cluster that was created with Talos v1.14 or later. Remove it."
  }

  validation {
    condition     = try(startswith(var.oidc.issuer_url, "https://"), true)
    error_message = "`oidc.issuer_url` must start with `https://`."
  }

  validation {
    condition     = length(setsubtract(try(keys(var.oidc.roles), []), ["admins", "database_admins", "operators", "viewers"])) == 0
    error_message = "`oidc.roles` can only have `admins`, `database_admins`, `operators` and `viewers`."
  }

  validation {
    condition     = try(length(flatten(values(var.oidc.roles))) > 0, true)
    error_message = "Nobody would get a role. Add a group to `oidc.roles`."
  }
}

variable "pod_encryption" {
  description = "Whether WireGuard encrypts the traffic between pods on different nodes. Only the profile `dev` can turn it off."
  type        = bool
  default     = true
  nullable    = false

  validation {
    condition     = var.pod_encryption || var.profile == "dev"
    error_message = "Only the profile `dev` can run without encryption. Remove `pod_encryption`."
  }
}

variable "registry_mirrors" {
  description = "URLs that nodes try before a registry, by its host. Each has the whole path, such as `https://mirror.example.com/v2/ghcr.io`."
  type        = map(list(string))
  default     = {}
  nullable    = false
}

variable "ca_certificates" {
  description = "CAs that nodes trust besides the public ones, in PEM format."
  type        = string
  default     = null
}

variable "directory" {
  description = "Directory with your own patches: `*.yaml` for all nodes, and `control-plane/*.yaml`. They are applied in the order of their names. It need not exist."
  type        = string
  default     = null
}
