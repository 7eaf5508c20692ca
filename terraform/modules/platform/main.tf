locals {
  is_on_cloud        = var.cloud != "docker"
  is_on_aws          = var.cloud == "aws"
  is_on_digitalocean = var.cloud == "digitalocean"
  environment        = provider::inferadb::parse_id(module.region.id).environment

  has_backups       = contains(["production", "staging"], var.profile)
  has_database      = contains(var.components, "foundationdb")
  has_database_pool = local.has_database && local.has_backups
  postgres_apps     = [for name, app in var.apps : name if lookup(app, "postgres", false)]

  regions       = merge(var.regions, { (var.name) = { service_cidr = var.service_cidr, backup_region = var.backup_region, region = var.region } })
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

  # All regions share InferaDB's name, and only the one that serves is healthy. On DigitalOcean, `failover` moves your own record.
  dns = local.is_on_aws && local.has_backups && contains(var.components, "inferadb") ? [{
    zone         = var.domain
    record       = var.dns_record
    failover     = coalesce(var.failover, "PRIMARY")
    health_check = {}
  }] : []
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

# The buckets of staging and production. Each has its own key or role, so that no pod can delete the backups of another.
locals {
  # Bucket names are shared with all other accounts. The IDs of Google's projects often start alike.
  bucket_prefix = local.has_backups ? "idb-${substr(var.cloud == "gcp" ? sha256(module.region.account_id) : replace(module.region.account_id, "-", ""), 0, 12)}" : null
  bucket_prefixes = {
    for name in keys(local.regions) : name => "${local.bucket_prefix}-${local.environment}-${name}" if local.has_backups
  }

  # A bucket of Spaces is in one data center, and has no replica. The other clouds keep a bucket in several zones.
  has_keys      = local.has_backups && local.is_on_digitalocean
  bucket_region = local.is_on_digitalocean ? var.backup_region : module.region.provider_region
  replicas = {
    for name, prefix in local.bucket_prefixes : name => "${prefix}-fdb-backup-replica-1" if local.is_on_aws && local.has_database
  }

  backup = merge({ restorable_days = 30, snapshot_seconds = 86400, noncurrent_days = 30 }, var.backup)

  # The buckets to which pods write, by the end of their names. Each has the days for which it keeps a deleted object.
  written_buckets = local.has_backups ? merge(
    { etcd = 7 },
    local.has_database ? { fdb-backup = local.backup.noncurrent_days } : {},
    { for name in keys(var.apps) : "pv-${name}" => 14 },
    { for name in local.postgres_apps : "pg-${name}" => 14 },
  ) : {}

  # Spaces has no locks, so a job on the control plane copies all of them into a bucket for which no other pod has a key.
  buckets = merge(local.written_buckets, local.has_keys ? { copies = max(values(local.written_buckets)...) } : {})

  # A region restores its database from the bucket of another when that is lost.
  readable_buckets = !local.has_keys ? {} : {
    copies = [for suffix in keys(local.written_buckets) : module.bucket[suffix].id]
    fdb-backup = [
      for name, region in local.regions :
      "${local.environment}/${var.cloud}/${region.backup_region}/${name}/${local.bucket_prefixes[name]}-fdb-backup" if name != var.name
    ]
  }
}

module "bucket" {
  source   = "../fdb-backup"
  for_each = local.buckets

  name         = "${local.bucket_prefixes[var.name]}-${each.key}"
  region_id    = module.region.id
  cloud_region = local.is_on_digitalocean ? "${var.cloud}/${var.backup_region}" : null
  replica = local.is_on_aws && each.key == "fdb-backup" ? {
    provider_region      = var.backup_region
    name                 = local.replicas[var.name]
    permissions_boundary = var.permissions_boundary
  } : null

  noncurrent_days = each.value
  retention_days  = each.key == "etcd" ? 7 : null
  keep_backups    = true
}

# The keys of `cluster-settings` that the module sets. The folder has all others.
locals {
  # The gateway's own name. The hosts of apps are in the folder. Only AWS gives a load balancer a name. Elsewhere, sslip.io
  # resolves a name to the address in it.
  gateway_name = regex("^(?P<record>[^.]+)\\.(?P<zone>.+)$", (
    var.domain != null ? "${var.dns_record}.${var.domain}" :
    local.is_on_aws ? lower(module.region.ingress_address) :
    local.is_on_cloud ? "${replace(module.region.ingress_address, ".", "-")}.sslip.io" : "api.localhost"
  ))

  # The folder repeats these, so the plan fails if it was written for something else.
  of_folder = merge(
    {
      PROFILE                = var.profile
      PROVIDER_TYPE          = var.cloud
      PROVISIONED_COMPONENTS = join(",", var.components)
    },
    local.has_backups ? { APP_NAMES = coalesce(join("|", keys(var.apps)), "(no apps)") } : {},
    local.has_database_pool ? { FDB_REDUNDANCY_MODE = var.database.redundancy } : {},
  )

  # With this, the plugin's commands for running clusters need no checkout, and any one region that answers.
  description = {
    format      = 1
    environment = local.environment
    region      = var.name
    profile     = var.profile
    cloud       = var.cloud
    account     = local.is_on_cloud ? module.region.account_id : null
    components  = var.components
    domain      = var.domain
    dns_record  = local.gateway_name.record
    regions = {
      for name, region in local.regions : name => {
        cluster         = "${local.environment}-${name}"
        provider_region = name == var.name ? module.region.provider_region : coalesce(region.region, name)
        dns_address     = cidrhost(region.service_cidr, 10)
        backup_bucket   = local.has_database_pool ? "${local.bucket_prefixes[name]}-fdb-backup" : null
        backup_region   = local.is_on_digitalocean ? region.backup_region : null
        backup_replica  = lookup(local.replicas, name, null)
      }
    }
  }

  of_region = {
    ACCOUNT_ID           = local.is_on_cloud ? module.region.account_id : ""
    ALLOWED_CLIENT_CIDRS = jsonencode(coalesce(var.allowed_client_cidrs, [var.cidr_block, var.pod_cidr]))
    CLUSTER_NAME         = module.cluster.name
    DEV_REGISTRY_ADDRESS = local.is_on_cloud ? "" : cidrhost(var.cidr_block, -6)
    DNS_RECORD           = local.gateway_name.record
    DNS_ZONE             = local.gateway_name.zone
    ENVIRONMENT          = local.environment
    FLEET_CLUSTERS       = jsonencode([for name in keys(local.regions) : { cluster = "${local.environment}-${name}" }])
    FLEET_DESCRIPTION    = jsonencode(local.description)
    POD_CIDR             = var.pod_cidr
    PROVIDER_REGION      = module.region.provider_region
    REGION               = var.name
    SECRET_STORE         = local.is_on_cloud ? local.environment : "local"
  }

  of_backups = !local.has_backups ? {} : {
    AWS_REGION               = local.is_on_aws ? module.region.provider_region : ""
    BACKUP_REGION            = local.bucket_region
    BUCKET_PREFIX            = local.bucket_prefixes[var.name]
    ETCD_SNAPSHOTS_BUCKET    = module.bucket["etcd"].bucket
    ETCD_SNAPSHOTS_RECIPIENT = join(",", var.secret_recipients)
    ETCD_SNAPSHOTS_REGION    = local.bucket_region
    GCP_IDENTITY_PROVIDER    = var.cloud == "gcp" ? module.cluster.oidc_provider_id : ""
  }

  of_copies = !local.has_keys ? {} : {
    BACKUP_COPIES_BUCKET  = module.bucket["copies"].bucket
    BACKUP_COPIES_HOST    = module.bucket["copies"].host
    BACKUP_COPIES_SOURCES = join(" ", [for suffix in keys(local.written_buckets) : module.bucket[suffix].bucket])
  }

  database_nodes  = try(var.worker_pools.database.count, 1)
  database_copies = try({ double = 2, triple = 3 }[var.database.redundancy], 1)

  of_database = !local.has_database_pool ? {} : {
    FDB_BACKUP_BUCKET           = module.bucket["fdb-backup"].bucket
    FDB_BACKUP_REPLICA          = lookup(local.replicas, var.name, "")
    FDB_BACKUP_RETENTION_DAYS   = tostring(local.backup.restorable_days)
    FDB_BACKUP_SNAPSHOT_SECONDS = tostring(local.backup.snapshot_seconds)
    FDB_BACKUP_URL              = module.bucket["fdb-backup"].url
    FDB_NODES                   = tostring(local.database_nodes)
    FDB_NODES_AVAILABLE         = tostring(local.database_nodes - 1)
    FDB_RESTORE_TEST_SIZE       = "${ceil(trimsuffix(var.database.volume_size, "Gi") * local.database_nodes / local.database_copies)}Gi"
    FDB_VOLUME_SIZE             = var.database.volume_size
  }

  # Only a failover changes these afterwards.
  role = {
    ACTIVE_REGION_DNS = cidrhost(local.regions[local.active_region].service_cidr, 10)
    DATABASE_ROLE     = local.active_region == var.name ? "active" : "standby"
    HELD_IMAGES       = ""
  }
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

  values         = merge(local.of_folder, local.of_region, local.of_backups, local.of_copies, local.of_database)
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
    for_each = local.has_keys ? local.buckets : {}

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
