# The keys of `cluster-settings` that the module sets. The folder has all others.

locals {
  # The gateway's own name. The hosts of apps are in the folder. Only AWS gives a load balancer a name. Elsewhere, sslip.io
  # resolves a name to the address in it.
  gateway_name = regex("^(?P<record>[^.]+)\\.(?P<zone>.+)$", (
    var.domain != null ? "${var.dns_record}.${var.domain}" :
    var.cloud == "aws" ? lower(module.region.ingress_address) :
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

  of_region = {
    ACCOUNT_ID           = local.is_on_cloud ? module.region.account_id : ""
    ALLOWED_CLIENT_CIDRS = jsonencode(coalesce(var.allowed_client_cidrs, [var.cidr_block, var.pod_cidr]))
    CLUSTER_NAME         = module.cluster.name
    DEV_REGISTRY_ADDRESS = local.is_on_cloud ? "" : cidrhost(var.cidr_block, -6)
    DNS_RECORD           = local.gateway_name.record
    DNS_ZONE             = local.gateway_name.zone
    ENVIRONMENT          = local.environment
    FLEET_CLUSTERS       = jsonencode([for name in keys(local.regions) : { cluster = "${local.environment}-${name}" }])
    POD_CIDR             = var.pod_cidr
    PROVIDER_REGION      = module.region.provider_region
    REGION               = var.name
    SECRET_STORE         = local.is_on_cloud ? local.environment : "local"
  }

  of_backups = !local.has_backups ? {} : {
    BACKUP_COPIES_BUCKET     = module.bucket["copies"].bucket
    BACKUP_COPIES_HOST       = module.bucket["copies"].host
    BACKUP_COPIES_SOURCES    = join(" ", [for suffix in keys(local.written_buckets) : module.bucket[suffix].bucket])
    BACKUP_REGION            = var.backup_region
    BUCKET_PREFIX            = local.bucket_prefixes[var.name]
    ETCD_SNAPSHOTS_BUCKET    = module.bucket["etcd"].bucket
    ETCD_SNAPSHOTS_RECIPIENT = join(",", var.secret_recipients)
    ETCD_SNAPSHOTS_REGION    = var.backup_region
  }

  database_nodes  = try(var.worker_pools.database.count, 1)
  database_copies = try({ double = 2, triple = 3 }[var.database.redundancy], 1)

  of_database = !local.has_database_pool ? {} : {
    FDB_BACKUP_BUCKET           = module.bucket["fdb-backup"].bucket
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
