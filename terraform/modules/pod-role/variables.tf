variable "name" {
  description = "Name of the role."
  type        = string

  validation {
    condition     = can(regex("^[A-Za-z0-9_+=,.@-]{1,64}$", var.name))
    error_message = "`name` must have 1 to 64 letters, digits and the characters `_+=,.@-`."
  }
}

variable "oidc_provider_arn" {
  description = "ARN of the OIDC provider of the pods' cluster: its `oidc_provider_id` on AWS, otherwise the output `arn` of the module `oidc-provider`."
  type        = string

  validation {
    condition     = can(regex("^arn:[a-z-]+:iam::[0-9]{12}:oidc-provider/.+$", var.oidc_provider_arn))
    error_message = "`oidc_provider_arn` must be the ARN of an OIDC provider. It is null if the cluster has no `cloud_integration`."
  }
}

variable "namespace" {
  description = "Namespace of the service account."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$", var.namespace))
    error_message = "`namespace` must be the name of a Kubernetes namespace."
  }
}

variable "service_account" {
  description = "Name of the service account."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$", var.service_account))
    error_message = "`service_account` must be the name of a Kubernetes service account."
  }
}

variable "policies" {
  description = "Inline policies of the role in JSON, by name."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for policy in values(var.policies) : can(jsondecode(policy))])
    error_message = "`policies` must be JSON documents."
  }
}

variable "permissions_boundary" {
  description = "ARN of the policy that limits the role's permissions."
  type        = string
  default     = null
}

variable "tags" {
  description = "Tags for all resources, in addition to the provider's `default_tags`."
  type        = map(string)
  default     = {}
}
