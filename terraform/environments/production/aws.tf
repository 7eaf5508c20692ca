# AWS resources for the workloads: IAM roles, buckets for logs, traces and metrics, Tailscale routers and a budget.
# Regions on other clouds have their roles and buckets here too (ADR 0089).
# terraform/accounts creates the DNS zone, the bucket for the state and the permissions boundary.

provider "aws" {
  # For resources without a region, such as IAM and budgets. All others set their own.
  region              = "us-east-1"
  allowed_account_ids = var.allowed_account_ids

  default_tags {
    tags = {
      project                    = "inferadb"
      "inferadb.com/environment" = local.environment # the budget filters by this tag
    }
  }
}

data "aws_partition" "this" {}

data "aws_caller_identity" "this" {}

locals {
  permissions_boundary = coalesce(
    var.permissions_boundary,
    "arn:${data.aws_partition.this.partition}:iam::${data.aws_caller_identity.this.account_id}:policy/inferadb-${local.environment}-boundary",
  )

  aws_regions   = { for name, region in local.regions : name => region if region.provider_type == "aws" }
  other_regions = { for name, region in local.regions : name => region if region.provider_type != "aws" }

  # Without `bucket_prefix`: the permissions boundary must not let a pod write to these.
  issuer_buckets = {
    for name in keys(local.other_regions) : name => "inferadb-oidc-${data.aws_caller_identity.this.account_id}-${local.environment}-${name}"
    if local.region_values[name].oidc_issuer_url == null
  }
  oidc_issuer_url = merge(
    { for name, region in local.region_values : name => region.oidc_issuer_url },
    { for name, bucket in local.issuer_buckets : name => "https://${bucket}.s3.${local.regions[name].aws_region}.amazonaws.com" },
  )
  oidc_provider_arns = merge(
    { for name, stack in module.stack : name => stack.oidc_provider_id },
    { for name, oidc in module.oidc_provider : name => oidc.arn },
  )
}

# A cluster on AWS creates its own.
module "oidc_provider" {
  source   = "../../modules/oidc-provider"
  for_each = local.other_regions

  url             = local.oidc_issuer_url[each.key]
  documents       = module.stack[each.key].oidc_documents
  bucket          = lookup(local.issuer_buckets, each.key, null)
  provider_region = each.value.aws_region
}

module "workload_roles" {
  source   = "../../modules/workload-roles"
  for_each = local.regions

  environment          = local.environment
  region               = each.key
  provider_region      = each.value.aws_region
  cluster_name         = "${local.cluster_prefix}-${each.key}"
  oidc_provider_arn    = local.oidc_provider_arns[each.key]
  permissions_boundary = local.permissions_boundary

  volumes              = each.value.provider_type == "aws"
  autoscaling          = each.value.provider_type == "aws"
  dns_zone             = var.dns_zone
  backup_bucket        = module.stack[each.key].backup_bucket
  etcd_snapshot_bucket = try(var.etcd_snapshots.bucket, null)

  # A pattern, so that adding a region, as a drill does, changes no role of another. The replicas of a lost account have
  # another prefix.
  backup_replica_buckets = ["*-${local.environment}-*-fdb-backup-replica"]
  backup_replica_owner   = try(var.backup.replica_account_id, null)
}

module "node_termination_queue" {
  source   = "../../modules/node-termination-queue"
  for_each = local.aws_regions

  environment          = local.environment
  region               = each.key
  provider_region      = each.value.aws_region
  cluster_name         = "${local.cluster_prefix}-${each.key}"
  oidc_provider_arn    = local.oidc_provider_arns[each.key]
  permissions_boundary = local.permissions_boundary
}

module "observability" {
  source   = "../../modules/observability-storage"
  for_each = local.regions

  environment     = local.environment
  region          = each.key
  provider_region = each.value.aws_region
  bucket_prefix   = var.bucket_prefix
  force_destroy   = local.region_values[each.key].force_destroy

  oidc_provider_arn    = local.oidc_provider_arns[each.key]
  permissions_boundary = local.permissions_boundary

  stores = {
    loki   = { retention_days = var.observability_retention_days.logs }
    tempo  = { retention_days = var.observability_retention_days.traces }
    thanos = { retention_days = var.observability_retention_days.metrics }
  }
}

# Two routers per region, in different zones. They route to nodes and to the API load balancer: pods and services are in Cilium's
# tunnel. They also relay the replication, for which they need public addresses (ADR 0104).
module "tailscale" {
  source   = "../../modules/tailscale-subnet-router"
  for_each = var.tailscale == null ? {} : local.aws_regions

  name                 = "${local.environment}-${each.key}"
  provider_region      = each.value.aws_region
  network_id           = module.region[each.key].network_id
  subnet_ids           = { for zone in slice(each.value.zones, 0, 2) : zone => module.region[each.key].public_subnet_ids[zone] }
  permissions_boundary = local.permissions_boundary
  routes               = [local.region_values[each.key].cidr_block]
  advertised_tags      = ["tag:subnet-router-${local.environment}"]
  auth_key_secret      = var.tailscale.auth_key_secret
}

# terraform/accounts activates the cost allocation tag.
module "cost_alerts" {
  source = "../../modules/cost-alerts"

  environment   = local.environment
  monthly_limit = local.monthly_limits.aws
  emails        = var.costs.emails
  urgent_emails = var.costs.urgent_emails
}
