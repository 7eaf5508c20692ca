################################################################################
# Backup store
################################################################################

variable "name" {
  description = "Name of the bucket, globally unique. Defaults to `PREFIX-ENVIRONMENT-REGION-fdb-backup`, where `PREFIX` is `bucket_prefix`."
  type        = string
  default     = null

  validation {
    condition     = var.name == null || can(regex("^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$", var.name))
    error_message = "`name` must have 3 to 63 lowercase letters, digits and hyphens, and start and end with a letter or digit. Dots are not allowed because the cloud's TLS certificate does not cover them."
  }
}

variable "bucket_prefix" {
  description = "Prefix of the default bucket name. Change it if another account already uses the name."
  type        = string
  default     = "inferadb"

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,14}[a-z0-9])?$", var.bucket_prefix))
    error_message = "`bucket_prefix` must have 1 to 16 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }
}

variable "region_id" {
  description = "ID of the region: the output `id` of the module `region`."
  type        = string

  validation {
    condition     = length(split("/", var.region_id)) == 4
    error_message = "`region_id` must have the form `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME`. Use the output `id` of the module `region`."
  }
}

################################################################################
# Retention
################################################################################

variable "noncurrent_days" {
  description = "Days to keep replaced and deleted objects, and to lock each new version. Use at least the retention of your backups."
  type        = number
  default     = 30

  validation {
    condition     = var.noncurrent_days >= 1 && var.noncurrent_days <= 3650 && floor(var.noncurrent_days) == var.noncurrent_days
    error_message = "`noncurrent_days` must be a whole number from 1 to 3650."
  }
}

variable "retention_days" {
  description = "Days until objects are deleted. Defaults to never, which is recommended: this also deletes files that a continuous backup still needs. Use `fdbbackup expire` instead."
  type        = number
  default     = null

  validation {
    condition     = var.retention_days == null || try(var.retention_days >= 1 && var.retention_days <= 3650 && floor(var.retention_days) == var.retention_days, false)
    error_message = "`retention_days` must be a whole number from 1 to 3650."
  }

  validation {
    condition     = var.retention_days == null || var.archive_after_days == null || try(var.retention_days > var.archive_after_days, true)
    error_message = "`retention_days` must be greater than `archive_after_days`."
  }
}

variable "replica" {
  description = "Replica of the bucket in a second region. `provider_region` is the cloud's name of the region or a predefined name such as `sfo1`. `name` defaults to `NAME-replica`. `account_id` is another account, in which the module `fdb-backup-replica` has created the bucket. `permissions_boundary` is the ARN of the policy that limits the permissions of the replication role. `replica` only takes the keys `account_id`, `name`, `permissions_boundary`, `provider_region`."
  type        = map(string)
  default     = null

  validation {
    condition     = length(setsubtract(try(keys(var.replica), []), ["account_id", "name", "permissions_boundary", "provider_region"])) == 0
    error_message = "`replica` only takes the keys `account_id`, `name`, `permissions_boundary`, `provider_region`."
  }

  validation {
    condition     = var.replica == null || can(var.replica.provider_region)
    error_message = "`replica` needs the key `provider_region`."
  }

  validation {
    condition     = var.replica == null || try(!contains(var.cloud_region == null ? slice(split("/", var.region_id), 2, 4) : split("/", var.cloud_region), var.replica.provider_region), true)
    error_message = "`replica.provider_region` must not be the bucket's own region."
  }

  validation {
    condition     = try(var.replica.name, null) == null || can(regex("^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$", var.replica.name))
    error_message = "`replica.name` must have 3 to 63 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }

  validation {
    condition     = try(var.replica.name, null) == null || try(var.replica.name, null) != var.name
    error_message = "`replica.name` must differ from `name`: bucket names are globally unique."
  }
}

################################################################################
# General
################################################################################

variable "deletion_protection" {
  description = "Prevents the backup store from being destroyed or replaced. Set it to `false` and apply before you destroy it."
  type        = bool
  default     = false
}

variable "force_destroy" {
  description = "Deletes all objects, replicas included, when the backup store is destroyed. Apply it before you destroy the backup store."
  type        = bool
  default     = false

  validation {
    condition     = !(var.force_destroy && var.deletion_protection)
    error_message = "`force_destroy` cannot be combined with `deletion_protection`. Set one of them to `false`."
  }
}

################################################################################
# Other attributes of the resource
################################################################################

# BEGIN attributes, which `make docs` derives from the provider

variable "abort_incomplete_days" {
  description = "Days to keep incomplete uploads, from 1 to 3650. Not supported on Docker. Defaults to `7`."
  type        = number
  default     = null
}

variable "archive_after_days" {
  description = "Days after which objects move to an archive with instant access (`GLACIER_IR` on AWS), from 1 to 3650. Defaults to never. Only supported on AWS."
  type        = number
  default     = null
}

variable "cloud_region" {
  description = "Cloud and region of the bucket, such as `aws/us-east-1`, to keep the backups in another region of the same cloud, or in S3. They are then in `id`, and decide which attributes are supported. Defaults to those of `region_id`. A change replaces the resource."
  type        = string
  default     = null
}

variable "keep_backups" {
  description = "Whether a destroy keeps a backup store that contains objects, with its replicas, even with `force_destroy`. The next backup store with the same `name` and `region_id` adopts it. Apply this before the destroy. Only supported on AWS and Google Cloud. Defaults to `false`."
  type        = bool
  default     = null
}

variable "lock_mode" {
  description = "Who can delete a locked version: in `governance` mode only who may bypass the lock, and in `compliance` mode nobody, including the account's root user. A change applies to new versions. Defaults to `governance` on AWS and Google Cloud. `compliance` is only supported on AWS."
  type        = string
  default     = null
}

variable "second_region" {
  description = "Second region of a dual-region bucket, such as `us-west1`. The backups then stay available if either region is lost. Both must be in the same location, such as `US`. Defaults to a bucket in one region. Only supported on Google Cloud. A change replaces the resource."
  type        = string
  default     = null
}

variable "tags" {
  description = "Tags for all cloud resources of the backup store. They override the provider's `default_tags`."
  type        = map(string)
  default     = null
}

variable "timeouts" {
  description = "Timeouts of operations, such as `30m`, `1h30m` or `90s`. `timeouts` only takes the keys `create`, `delete`, `read`, `update`."
  type        = map(string)
  default     = null

  validation {
    condition     = length(setsubtract(try(keys(var.timeouts), []), ["create", "delete", "read", "update"])) == 0
    error_message = "`timeouts` only takes the keys `create`, `delete`, `read`, `update`."
  }
}

# END attributes
