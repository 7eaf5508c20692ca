module "platform" {
  source = "../platform"

  cloud = "gcp"

  accept_data_loss       = var.accept_data_loss
  admin_cidrs            = var.admin_cidrs
  allowed_client_cidrs   = var.allowed_client_cidrs
  apps                   = var.apps
  cidr_block             = var.cidr_block
  control_plane          = var.control_plane
  deletion_protection    = var.deletion_protection
  destroy_if_unreachable = var.destroy_if_unreachable
  domain                 = var.domain
  flux                   = var.flux
  git_url                = var.git_url
  kubernetes_version     = var.kubernetes_version
  name                   = var.name
  pod_cidr               = var.pod_cidr
  profile                = var.profile
  region                 = var.region
  secrets                = var.secrets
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
  source = "../gcp-services"

  project          = local.identity.account_id
  environment      = local.identity.environment
  region           = local.identity.region
  provider_region  = local.identity.provider_region
  oidc_provider_id = local.identity.oidc_provider_arn
  dns_challenges   = var.domain != null
  secret_store     = false # Terraform writes the Secrets

  bucket_prefix        = local.identity.bucket_prefix
  etcd_snapshot_bucket = lookup(local.buckets, "etcd", null)
  postgres_buckets     = { for name, app in local.apps : name => local.buckets["pg-${name}"] if lookup(app, "postgres", false) }
  volume_buckets       = { for name in keys(local.apps) : name => local.buckets["pv-${name}"] }
}
