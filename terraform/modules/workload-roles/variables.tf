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
  description = "AWS region of the cluster, or of its secrets and buckets, such as `us-east-1`."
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

variable "dns_zone" {
  description = "Domain of the DNS zone in which cert-manager can create challenge records, or `null` for no role `cert-manager`."
  type        = string
  default     = null

  validation {
    condition     = var.dns_zone == null || can(regex("^([a-z0-9]([a-z0-9-]*[a-z0-9])?\\.)+[a-z]{2,}$", var.dns_zone))
    error_message = "`dns_zone` must be a lowercase domain without a trailing dot, such as `inferadb.com`."
  }
}

variable "volumes" {
  description = "Whether to create the role `ebs-csi-driver`."
  type        = bool
  default     = true
  nullable    = false
}

variable "autoscaling" {
  description = "Whether to create the role `cluster-autoscaler`."
  type        = bool
  default     = true
  nullable    = false
}

variable "backup_bucket" {
  description = "Name of the bucket for FoundationDB backups, or `null` for no roles `fdb-backup` and `fdb-expiry`. It must be known during plan."
  type        = string
  default     = null

  validation {
    condition     = var.backup_bucket == null || can(regex("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", var.backup_bucket))
    error_message = "`backup_bucket` must be the name of a bucket, not an ARN or URL."
  }
}

variable "backup_replica_buckets" {
  description = "Names of the replicas of backup buckets, in which `*` matches any text. The role `fdb-backup` can read them, but not change them."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for name in var.backup_replica_buckets : can(regex("^[a-z0-9*][a-z0-9.*-]{1,61}[a-z0-9*]$", name))])
    error_message = "`backup_replica_buckets` must contain names of buckets, not ARNs or URLs."
  }
}

variable "backup_replica_owner" {
  description = "ID of the AWS account that must own `backup_replica_buckets`. Defaults to the account of the cluster."
  type        = string
  default     = null
}

variable "etcd_snapshot_bucket" {
  description = "Name of the bucket for snapshots of etcd, or `null` for no role `etcd-snapshots`. It must be known during plan."
  type        = string
  default     = null

  validation {
    condition     = var.etcd_snapshot_bucket == null || can(regex("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", var.etcd_snapshot_bucket))
    error_message = "`etcd_snapshot_bucket` must be the name of a bucket, not an ARN or URL."
  }
}

variable "etcd_snapshot_bucket_owner" {
  description = "ID of the AWS account that must own `etcd_snapshot_bucket`. Defaults to the account of the cluster."
  type        = string
  default     = null
}

variable "permissions_boundary" {
  description = "ARN of the policy that limits the permissions of the roles."
  type        = string
  default     = null
}

variable "tags" {
  description = "Tags for all resources, in addition to the provider's `default_tags`."
  type        = map(string)
  default     = {}
}
