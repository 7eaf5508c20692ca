# The buckets of staging and production. Each gets its own key, so that no pod can delete the backups of another.

locals {
  # The same names as the plugin's. Bucket names are shared with all other teams.
  bucket_prefixes = {
    for name in keys(local.regions) : name => "idb-${substr(replace(module.region.account_id, "-", ""), 0, 12)}-${local.environment}-${name}" if local.has_backups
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
  buckets = merge(local.written_buckets, local.has_backups ? { copies = max(values(local.written_buckets)...) } : {})

  # A region restores its database from the bucket of another when that is lost.
  readable_buckets = !local.has_backups ? {} : {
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
  cloud_region = "${var.cloud}/${var.backup_region}"

  noncurrent_days = each.value
  retention_days  = each.key == "etcd" ? 7 : null
  keep_backups    = true
}
