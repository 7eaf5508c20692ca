locals {
  is_on_cloud        = var.cloud != "docker"
  is_on_digitalocean = var.cloud == "digitalocean"
  environment        = provider::inferadb::parse_id(module.region.id).environment

  has_backups       = contains(["production", "staging"], var.profile)
  has_database      = contains(var.components, "foundationdb")
  has_database_pool = local.has_database && local.has_backups
  postgres_apps     = [for name, app in var.apps : name if lookup(app, "postgres", false)]

  regions       = merge(var.regions, { (var.name) = { service_cidr = var.service_cidr, backup_region = var.backup_region } })
  active_region = coalesce(var.active_region, var.name)
  api_cidrs     = local.has_backups ? concat(var.admin_cidrs, [var.cidr_block]) : var.admin_cidrs

  # With the annotation, the provider takes no node away before the database has installed its hold.
  worker_pools = merge(var.worker_pools, {
    for name, pool in var.worker_pools : name => merge(pool, {
      annotations = merge(try(pool.annotations, null), { "inferadb.com/hold" = "database" })
    }) if name == "database" && local.has_database_pool
  })

  # On Docker, the cluster generates its own.
  generated_secrets = merge(
    local.is_on_cloud && local.has_database ? { "secret-store/foundationdb-ca" = { certificate = "ca_certificate", key = "ca_key" } } : {},
    local.is_on_cloud && contains(var.components, "inferadb") ? {
      "secret-store/control" = tomap({ private_key = "ed25519", master_key = "random" })
      "secret-store/engine"  = tomap({ private_key = "ed25519" })
    } : {},
  )

  control_plane_keys = [
    # BEGIN control_plane, which `make docs` derives from the provider
    "config_patches",
    "count",
    "disk_size",
    "disk_type",
    "machine_type",
    "zones",
    # END control_plane
  ]

  worker_pool_keys = [
    "order",
    # BEGIN worker_pool, which `make docs` derives from the provider
    "annotations",
    "autoscaling",
    "config_patches",
    "count",
    "disk_size",
    "disk_type",
    "extensions",
    "labels",
    "machine_type",
    "max_surge",
    "max_unavailable",
    "schematic_id",
    "spot",
    "taints",
    "talos_version",
    "zones",
    # END worker_pool
  ]
}

module "patches" {
  source = "../talos-patches"

  profile   = var.profile
  directory = var.talos_patches
}

module "region" {
  source = "../region"

  name            = var.name
  provider_type   = var.cloud
  provider_region = var.region
  zones           = var.zones
  cidr_block      = var.cidr_block

  # The gateway needs the clients' addresses for `allowed_client_cidrs`.
  ingress_proxy_protocol = local.is_on_cloud ? true : null
}

module "cluster" {
  source = "../talos-cluster"

  name      = "${local.environment}-${var.name}"
  region_id = module.region.id

  pod_cidr                     = var.pod_cidr
  service_cidr                 = var.service_cidr
  ingress                      = true
  kubernetes_api_allowed_cidrs = local.api_cidrs
  talos_api_allowed_cidrs      = local.api_cidrs

  talos_version      = var.talos_version
  kubernetes_version = var.kubernetes_version
  config_patches     = module.patches.all_nodes
  control_plane = merge(var.control_plane, {
    config_patches = concat(module.patches.control_plane, try(var.control_plane.config_patches, []))
  })
  worker_pools = local.worker_pools

  # CloudNativePG moves a primary, and with it this budget, once its node is cordoned.
  unchecked_disruption_budgets = [for name in local.postgres_apps : "${name}/postgres-primary"]

  # DigitalOcean does not encrypt the disks of Droplets, and a running cluster cannot add that.
  disk_encryption     = local.is_on_digitalocean ? true : null
  deletion_protection = coalesce(var.deletion_protection, var.profile == "production")

  destroy_if_unreachable = var.destroy_if_unreachable
  aws                    = var.permissions_boundary == null ? null : { permissions_boundary = var.permissions_boundary }

  cloud_integration                        = local.is_on_cloud ? true : null
  digitalocean_controller_token_wo         = var.digitalocean_controller_token
  digitalocean_controller_token_wo_version = local.is_on_digitalocean ? var.secrets_version : null
}

resource "inferadb_flux" "this" {
  cluster_id = module.cluster.id

  url              = var.git_url
  path             = var.flux.path
  branch           = try(var.flux.branch, null)
  checkout         = try(var.flux.checkout, null)
  follow_branch    = try(var.flux.follow_branch, null)
  manifests_url    = try(var.flux.manifests_url, null)
  manifests_sha256 = try(var.flux.manifests_sha256, null)

  values         = merge(local.of_folder, local.of_region, local.of_backups, local.of_database)
  initial_values = local.role
  substitute     = true
  fixed_values = merge(
    {
      PROFILE                = "Each profile has its own nodes, policies and storage. Create another environment instead."
      PROVISIONED_COMPONENTS = "A running region cannot gain or lose the database or InferaDB. Create another environment instead."
    },
    local.has_backups ? { BACKUP_REGION = "The backups cannot move to another region." } : {},
    local.has_database_pool ? { FDB_REDUNDANCY_MODE = "A database keeps its redundancy. Restore a backup into another environment instead." } : {},
  )

  secrets_wo         = var.secrets
  secrets_wo_version = var.secrets_version
  generated_secrets  = local.generated_secrets
  secret_store       = length(local.generated_secrets) == 0 ? null : "${var.cloud}/${coalesce(var.secrets_region, module.region.provider_region)}"
  accept_data_loss   = var.accept_data_loss

  dynamic "bucket_key" {
    for_each = local.buckets

    content {
      secret              = "secret-store/bucket-${var.name}-${bucket_key.key == "fdb-backup" ? "backup" : bucket_key.key}"
      backup_id           = module.bucket[bucket_key.key].id
      readable_backup_ids = lookup(local.readable_buckets, bucket_key.key, null)
    }
  }

  timeouts {
    create = try(var.flux.timeout, null)
    update = try(var.flux.timeout, null)
  }
}
