variable "environment" {
  description = "Name of the environment. It is part of all resource names."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,22}[a-z0-9])?$", var.environment))
    error_message = "`environment` must have 1 to 24 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }
}

variable "region" {
  description = "InferaDB's name of the region, such as `nyc1`. It is part of all resource names."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,14}[a-z0-9])?$", var.region))
    error_message = "`region` must have 1 to 16 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }
}

variable "provider_region" {
  description = "AWS region of the cluster, such as `us-east-1`."
  type        = string

  validation {
    condition     = can(regex("^[a-z]{2,4}(-[a-z]+)+-[0-9]$", var.provider_region))
    error_message = "`provider_region` must be the name of an AWS region, such as `us-east-1`."
  }
}

variable "cluster_name" {
  description = "Name of the cluster, such as `prod-nyc1`."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$", var.cluster_name))
    error_message = "`cluster_name` must have 1 to 32 lowercase letters, digits and hyphens, and start and end with a letter or digit."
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
