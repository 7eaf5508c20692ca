variable "project" {
  description = "ID of the project."
  type        = string
}

variable "environment" {
  description = "Name of the environment."
  type        = string
}

variable "region" {
  description = "Name of the region, such as `nyc1`."
  type        = string
}

variable "provider_region" {
  description = "Cloud region of the buckets, such as `us-east4`."
  type        = string
}

variable "oidc_provider_id" {
  description = "Output `oidc_provider_id` of the cluster."
  type        = string

  validation {
    condition     = can(regex("^projects/[0-9]+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/kubernetes$", var.oidc_provider_id))
    error_message = "`oidc_provider_id` must be that of a cluster on Google Cloud with `cloud_integration`."
  }
}

variable "secret_store" {
  description = "Whether external-secrets can read the project's secrets."
  type        = bool
  default     = true
  nullable    = false
}

variable "dns_challenges" {
  description = "Whether cert-manager solves challenges in the project's DNS zones."
  type        = bool
  default     = false
  nullable    = false
}

variable "app_namespaces" {
  description = "Namespaces of your own apps. The service account `default` of each can read the secrets that start with `apps_NAMESPACE_`."
  type        = set(string)
  default     = []
  nullable    = false
}

variable "backup_bucket" {
  description = "Name of the bucket for FoundationDB backups, or `null` for none."
  type        = string
  default     = null
}

variable "etcd_snapshot_bucket" {
  description = "Name of the bucket for snapshots of etcd, or `null` for none."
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
  description = "Days for which logs, traces and metrics are kept. Only those with a value have a bucket, which deletes them 14 days later. `observability_retention_days` only takes the keys `logs`, `metrics`, `traces`."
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
