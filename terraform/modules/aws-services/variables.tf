variable "environment" {
  description = "Name of the environment. It is part of all resource names."
  type        = string
}

variable "region" {
  description = "Name of the region, such as `nyc1`."
  type        = string
}

variable "cluster_name" {
  description = "Name of the cluster, such as `prod-nyc1`."
  type        = string
}

variable "provider_type" {
  description = "Cloud of the cluster: `aws`, `digitalocean` or `gcp`."
  type        = string
  default     = "aws"
  nullable    = false

  validation {
    condition     = contains(["aws", "digitalocean", "gcp"], var.provider_type)
    error_message = "`provider_type` must be `aws`, `digitalocean` or `gcp`."
  }
}

variable "account_id" {
  description = "ID of the AWS account."
  type        = string

  validation {
    condition     = can(regex("^[0-9]{12}$", var.account_id))
    error_message = "`account_id` must have 12 digits."
  }
}

variable "aws_region" {
  description = "AWS region of the cluster's buckets and secrets."
  type        = string
}

variable "oidc_provider_id" {
  description = "Output `oidc_provider_id` of the cluster. Only used on AWS."
  type        = string
}

variable "oidc_documents" {
  description = "Output `oidc_documents` of the cluster. Required on other clouds."
  type        = map(string)
  default     = null
}

variable "oidc_issuer_url" {
  description = "URL at which you publish `oidc_documents` yourself. Defaults to a public bucket."
  type        = string
  default     = null
}

variable "permissions_boundary" {
  description = "ARN of the policy that limits the roles."
  type        = string
  default     = null
}

variable "autoscaling" {
  description = "Whether the cluster runs the cluster autoscaler and the node termination handler."
  type        = bool
  default     = true
  nullable    = false
}

variable "dns_zone" {
  description = "Domain of the Route 53 zone in which cert-manager solves challenges, or `null` for none."
  type        = string
  default     = null
}

variable "backup_bucket" {
  description = "Name of the bucket for FoundationDB backups, or `null` for none."
  type        = string
  default     = null
}

variable "backup_replica_owner" {
  description = "Account with the replicas of the backups. Defaults to this account."
  type        = string
  default     = null
}

variable "etcd_snapshot_bucket" {
  description = "Name of the bucket for snapshots of etcd, or `null` for none."
  type        = string
  default     = null
}

variable "etcd_snapshot_bucket_owner" {
  description = "Account of `etcd_snapshot_bucket`. Defaults to this account."
  type        = string
  default     = null
}

variable "postgres_buckets" {
  description = "Names of the buckets for the backups of PostgreSQL, by app. Only the service account `postgres` in an app's namespace can use its bucket."
  type        = map(string)
  default     = {}
  nullable    = false
}

variable "volume_buckets" {
  description = "Names of the buckets for the backups of volumes, by app. Only the service account `volume-backups` in an app's namespace can use its bucket."
  type        = map(string)
  default     = {}
  nullable    = false
}

variable "observability_retention_days" {
  description = "Days after which the buckets delete logs, traces and metrics. Only those with a value have a bucket. `observability_retention_days` only takes the keys `logs`, `metrics`, `traces`."
  type        = map(number)
  default     = null

  validation {
    condition     = length(setsubtract(try(keys(var.observability_retention_days), []), ["logs", "metrics", "traces"])) == 0
    error_message = "`observability_retention_days` only takes the keys `logs`, `metrics`, `traces`."
  }
}

variable "bucket_prefix" {
  description = "Start of the names of the environment's buckets, before `-ENVIRONMENT-`."
  type        = string
  default     = "inferadb"
  nullable    = false
}

variable "force_destroy" {
  description = "Whether a destroy deletes logs, traces and metrics. Apply it first."
  type        = bool
  default     = false
  nullable    = false
}
