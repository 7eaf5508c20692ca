module "platform" {
  source = "../platform"

  cloud = "aws"

  accept_data_loss       = var.accept_data_loss
  accepted_bugs          = var.accepted_bugs
  active_region          = var.active_region
  admin_cidrs            = var.admin_cidrs
  allowed_client_cidrs   = var.allowed_client_cidrs
  apps                   = var.apps
  backup                 = var.backup
  backup_region          = var.backup_region
  cidr_block             = var.cidr_block
  components             = var.components
  control_plane          = var.control_plane
  database               = var.database
  deletion_protection    = var.deletion_protection
  destroy_if_unreachable = var.destroy_if_unreachable
  dns_record             = var.dns_record
  domain                 = var.domain
  failover               = var.failover
  flux                   = var.flux
  git_url                = var.git_url
  kubernetes_version     = var.kubernetes_version
  name                   = var.name
  permissions_boundary   = var.permissions_boundary
  pod_cidr               = var.pod_cidr
  profile                = var.profile
  region                 = var.region
  regions                = var.regions
  secrets                = var.secrets
  secrets_region         = var.secrets_region
  secrets_version        = var.secrets_version
  service_cidr           = var.service_cidr
  talos_patches          = var.talos_patches
  talos_version          = var.talos_version
  worker_pools           = var.worker_pools
  zones                  = var.zones
}

locals {
  identity    = module.platform.workload_identity
  buckets     = module.platform.buckets
  has_backups = contains(["production", "staging"], var.profile)
  apps        = local.has_backups ? var.apps : {}
}

# In this module, the roles need not wait for Flux. A root that calls `platform` with `for_each` would create them after Flux is
# ready, which it never is without them.
module "services" {
  source = "../aws-services"

  environment          = local.identity.environment
  region               = local.identity.region
  cluster_name         = local.identity.cluster_name
  account_id           = local.identity.account_id
  aws_region           = local.identity.provider_region
  oidc_provider_id     = local.identity.oidc_provider_arn
  permissions_boundary = var.permissions_boundary
  autoscaling          = local.has_backups
  dns_zone             = var.domain

  bucket_prefix        = local.identity.bucket_prefix
  backup_bucket        = lookup(local.buckets, "fdb-backup", null)
  etcd_snapshot_bucket = lookup(local.buckets, "etcd", null)
  postgres_buckets     = { for name, app in local.apps : name => local.buckets["pg-${name}"] if lookup(app, "postgres", false) }
  volume_buckets       = { for name in keys(local.apps) : name => local.buckets["pv-${name}"] }
}
