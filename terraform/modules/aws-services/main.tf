# Regions on other clouds have their roles and buckets in AWS too (docs/architecture-decisions/environments.md).

locals {
  is_on_aws = var.provider_type == "aws"

  # Without `bucket_prefix`: the permissions boundary must not let a pod write to it.
  issuer_bucket     = local.is_on_aws || var.oidc_issuer_url != null ? null : "inferadb-oidc-${var.account_id}-${var.environment}-${var.region}"
  oidc_issuer_url   = local.issuer_bucket == null ? var.oidc_issuer_url : "https://${local.issuer_bucket}.s3.${var.aws_region}.amazonaws.com"
  oidc_provider_arn = local.is_on_aws ? var.oidc_provider_id : module.oidc_provider[0].arn

  stores = {
    for store, days in {
      loki   = try(var.observability_retention_days.logs, null)
      tempo  = try(var.observability_retention_days.traces, null)
      thanos = try(var.observability_retention_days.metrics, null)
    } : store => { retention_days = days } if days != null
  }

  # Barman and restic delete expired backups themselves. `s3:DeleteObject` only hides an object, whose version stays.
  backup_policies = {
    for kind, buckets in { postgres = var.postgres_buckets, volumes = var.volume_buckets } : kind => {
      for app, bucket in buckets : app => jsonencode({
        Version = "2012-10-17"
        Statement = [{
          Effect   = "Allow"
          Action   = ["s3:AbortMultipartUpload", "s3:DeleteObject", "s3:GetObject", "s3:ListBucket", "s3:PutObject"]
          Resource = formatlist("arn:${split(":", local.oidc_provider_arn)[1]}:s3:::%s", [bucket, "${bucket}/*"])
          # If a bucket is deleted, any account can take its name.
          Condition = { StringEquals = { "s3:ResourceAccount" = var.account_id } }
        }]
      })
    }
  }
}

# A cluster on AWS creates its own.
module "oidc_provider" {
  source = "../oidc-provider"
  count  = local.is_on_aws ? 0 : 1

  url             = local.oidc_issuer_url
  documents       = var.oidc_documents
  bucket          = local.issuer_bucket
  provider_region = var.aws_region
}

module "workload_roles" {
  source = "../workload-roles"

  environment          = var.environment
  region               = var.region
  provider_region      = var.aws_region
  cluster_name         = var.cluster_name
  oidc_provider_arn    = local.oidc_provider_arn
  permissions_boundary = var.permissions_boundary

  volumes                    = local.is_on_aws
  autoscaling                = local.is_on_aws && var.autoscaling
  dns_zone                   = var.dns_zone
  backup_bucket              = var.backup_bucket
  etcd_snapshot_bucket       = var.etcd_snapshot_bucket
  etcd_snapshot_bucket_owner = var.etcd_snapshot_bucket_owner

  # A pattern, so that adding a region, as a drill does, changes no role of another. The replicas of a lost account have
  # another prefix.
  backup_replica_buckets = ["*-${var.environment}-*-fdb-backup-replica-*"]
  backup_replica_owner   = var.backup_replica_owner
}

module "postgres_roles" {
  source   = "../pod-role"
  for_each = var.postgres_buckets

  name                 = "${var.environment}-${var.region}-pg-${each.key}"
  namespace            = each.key
  service_account      = "postgres"
  oidc_provider_arn    = local.oidc_provider_arn
  permissions_boundary = var.permissions_boundary

  policies = { backups = local.backup_policies.postgres[each.key] }
}

module "volume_roles" {
  source   = "../pod-role"
  for_each = var.volume_buckets

  # With a long name of an app, only the name of its bucket is short enough.
  name                 = trimprefix(each.value, "${var.bucket_prefix}-")
  namespace            = each.key
  service_account      = "volume-backups"
  oidc_provider_arn    = local.oidc_provider_arn
  permissions_boundary = var.permissions_boundary

  policies = { backups = local.backup_policies.volumes[each.key] }
}

module "node_termination_queue" {
  source = "../node-termination-queue"
  count  = local.is_on_aws && var.autoscaling ? 1 : 0

  environment          = var.environment
  region               = var.region
  provider_region      = var.aws_region
  cluster_name         = var.cluster_name
  oidc_provider_arn    = local.oidc_provider_arn
  permissions_boundary = var.permissions_boundary
}

module "observability" {
  source = "../observability-storage"
  count  = length(local.stores) == 0 ? 0 : 1

  environment     = var.environment
  region          = var.region
  provider_region = var.aws_region
  bucket_prefix   = var.bucket_prefix
  force_destroy   = var.force_destroy

  oidc_provider_arn    = local.oidc_provider_arn
  permissions_boundary = var.permissions_boundary

  stores = local.stores
}
