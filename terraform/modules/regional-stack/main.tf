# One region of an environment: network, DNS record, cluster and backup bucket.

module "region" {
  source = "../region"

  name                   = var.region.name
  provider_type          = var.region.provider_type
  provider_region        = var.region.provider_region
  zones                  = var.network == null ? var.region.zones : null
  cidr_block             = var.network == null ? var.cidr_block : null
  network                = var.network
  topology               = var.topology
  single_nat_gateway     = var.single_nat_gateway
  public_ingress         = var.public_ingress
  ingress_allowed_cidrs  = var.ingress_allowed_cidrs
  ingress_proxy_protocol = var.ingress_proxy_protocol
  ports                  = var.ports
  dns                    = var.dns
  timeouts               = var.region_timeouts
  tags                   = var.tags

  ingress_size_unit            = var.ingress_size_unit
  ingress_idle_timeout_seconds = var.ingress_idle_timeout_seconds
}

locals {
  is_on_aws  = var.region.provider_type == "aws"
  aws_region = local.is_on_aws ? var.region.provider_region : var.region.aws_region
  # Null is the region's own cloud.
  bucket_region = local.is_on_aws || local.aws_region == null ? null : "aws/${local.aws_region}"
  has_replica   = var.region.backup_replica_region != null && try(var.backup.replicate, false)
  # Cloud Storage keeps one bucket in two regions instead.
  is_dual_region = local.has_replica && var.region.provider_type == "gcp" && local.bucket_region == null
}

module "cluster" {
  source = "../talos-cluster"

  name = var.cluster_name
  # Refers to `wait_for` only to create the cluster after it.
  region_id          = [module.region.id, var.wait_for][0]
  talos_version      = var.talos_version
  kubernetes_version = var.kubernetes_version
  image              = var.image
  extensions         = var.extensions
  schematic_id       = var.schematic_id
  ingress            = true

  control_plane = {
    count          = var.control_plane.count
    machine_type   = var.control_plane.machine_type
    disk_size      = var.control_plane.disk_size
    disk_type      = var.control_plane.disk_type
    zones          = var.control_plane.zones
    config_patches = var.control_plane_patches
  }

  worker_pools = var.worker_pools

  cloud_integration    = var.cloud_integration
  oidc_issuer_url      = var.oidc_issuer_url
  delete_volumes       = var.delete_volumes
  registry_credentials = var.registry_credentials

  disk_encryption = var.disk_encryption

  aws                           = var.aws
  gcp                           = var.gcp
  digitalocean_controller_token = var.digitalocean_controller_token

  config_patches_wo                        = var.config_patches_wo
  control_plane_config_patches_wo          = var.control_plane_config_patches_wo
  worker_pool_config_patches_wo            = var.worker_pool_config_patches_wo
  digitalocean_controller_token_wo         = var.digitalocean_controller_token_wo
  digitalocean_controller_token_wo_version = var.digitalocean_controller_token_wo_version

  pod_cidr     = var.pod_cidr
  service_cidr = var.service_cidr

  config_patches               = var.config_patches
  public_endpoint              = var.public_endpoint
  api_hostname                 = var.api_hostname
  cert_sans                    = var.cert_sans
  kubernetes_api_allowed_cidrs = var.kubernetes_api_allowed_cidrs
  talos_api_allowed_cidrs      = var.talos_api_allowed_cidrs
  firewall_rules               = var.firewall_rules
  secrets_in_state             = var.secrets_in_state
  secrets_wo                   = var.secrets_wo
  credentials_in_state         = var.credentials_in_state
  deletion_protection          = var.deletion_protection
  tags                         = var.tags

  etcd_snapshots = one([for store in var.etcd_snapshots[*] : merge(store, { cloud_region = local.bucket_region })])
  restore_from   = one([for store in var.restore_from[*] : merge(store, { cloud_region = local.bucket_region })])

  node_generations             = var.node_generations
  ca_generation                = var.ca_generation
  max_disruption               = var.max_disruption
  accept_config_loss           = var.accept_config_loss
  accept_volume_loss           = var.accept_volume_loss
  unchecked_disruption_budgets = var.unchecked_disruption_budgets
  drain_timeout                = var.drain_timeout
  timeouts                     = var.timeouts
}

module "backup" {
  source = "../fdb-backup"
  count  = var.backup == null ? 0 : 1

  name                  = var.backup.name
  bucket_prefix         = var.backup.bucket_prefix
  region_id             = module.region.id
  cloud_region          = local.bucket_region
  second_region         = local.is_dual_region ? var.region.backup_replica_region : null
  noncurrent_days       = var.backup.noncurrent_days
  lock_mode             = var.backup.lock_mode
  abort_incomplete_days = var.backup.abort_incomplete_days
  archive_after_days    = var.backup.archive_after_days
  retention_days        = var.backup.retention_days
  force_destroy         = var.backup.force_destroy
  keep_backups          = var.backup.keep_backups
  timeouts              = var.backup.timeouts
  deletion_protection   = var.deletion_protection
  tags                  = var.tags

  replica = !local.has_replica || local.is_dual_region ? null : {
    provider_region      = var.region.backup_replica_region
    name                 = var.backup.replica_name
    account_id           = var.backup.replica_account_id
    permissions_boundary = var.backup.permissions_boundary
  }
}

locals {
  # Nodes that FoundationDB's coordinators need, one each. A majority survives the failure of one node in `double`, of two in
  # `triple`, and of a zone and one more node in `three_data_hall`.
  minimum_database_nodes = { single = 1, double = 3, triple = 5, three_data_hall = 9 }
}
