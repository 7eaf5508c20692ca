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
  description = "AWS region of the buckets, such as `us-east-1`. Defaults to the provider's region."
  type        = string
  default     = null

  validation {
    condition     = var.provider_region == null || can(regex("^[a-z]{2,4}(-[a-z]+)+-[0-9]$", var.provider_region))
    error_message = "`provider_region` must be the name of an AWS region, such as `us-east-1`."
  }
}

variable "bucket_prefix" {
  description = "Prefix of the bucket names. Change it if another account already uses the names."
  type        = string
  default     = "inferadb"

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,14}[a-z0-9])?$", var.bucket_prefix))
    error_message = "`bucket_prefix` must have 1 to 16 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }
}

variable "kms_key_arn" {
  description = "ARN of a KMS key that encrypts the buckets. Defaults to S3's own key. KMS bills each use of the key."
  type        = string
  default     = null

  validation {
    condition     = var.kms_key_arn == null || can(regex("^arn:[a-z-]+:kms:[a-z0-9-]+:[0-9]{12}:key/", var.kms_key_arn))
    error_message = "`kms_key_arn` must be the ARN of a key, `arn:aws:kms:REGION:ACCOUNT:key/ID`, not of an alias."
  }
}

variable "stores" {
  description = "Stores that get a bucket: `loki`, `tempo` and `thanos`. `retention_days` must match the store's own configuration. The bucket deletes objects `margin_days` later, in case the store missed them. `service_account` defaults to the store's name."
  type = map(object({
    retention_days  = number
    margin_days     = optional(number, 14)
    service_account = optional(string)
  }))
  default = {
    loki   = { retention_days = 30 }
    tempo  = { retention_days = 7 }
    thanos = { retention_days = 365 }
  }

  validation {
    condition     = alltrue([for store in keys(var.stores) : contains(["loki", "tempo", "thanos"], store)])
    error_message = "`stores` can only contain `loki`, `tempo` and `thanos`."
  }

  validation {
    condition     = alltrue([for store in values(var.stores) : store.retention_days >= 1 && floor(store.retention_days) == store.retention_days])
    error_message = "`retention_days` must be a whole number, at least 1."
  }

  validation {
    condition     = alltrue([for store in values(var.stores) : store.margin_days >= 1 && floor(store.margin_days) == store.margin_days])
    error_message = "`margin_days` must be a whole number, at least 1. Otherwise the bucket could delete objects before the store does."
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
  description = "Namespace of the stores' service accounts."
  type        = string
  default     = "monitoring"
}

variable "permissions_boundary" {
  description = "ARN of the policy that limits the permissions of the roles."
  type        = string
  default     = null
}

variable "force_destroy" {
  description = "Deletes all logs, traces and metrics when the buckets are destroyed. Apply it before you destroy them."
  type        = bool
  default     = false
}

variable "tags" {
  description = "Tags for all resources, in addition to the provider's `default_tags`."
  type        = map(string)
  default     = {}
}
