locals {
  region = provider::inferadb::parse_id(var.region_id)
}

resource "inferadb_fdb_backup" "this" {
  name      = coalesce(var.name, "${var.bucket_prefix}-${local.region.environment}-${local.region.name}-fdb-backup")
  region_id = var.region_id

  noncurrent_days = var.noncurrent_days
  retention_days  = var.retention_days

  deletion_protection = var.deletion_protection
  force_destroy       = var.force_destroy

  dynamic "replica" {
    for_each = var.replica[*]

    content {
      provider_region = replica.value.provider_region
      name            = try(replica.value.name, null)
      account_id      = try(replica.value.account_id, null)

      dynamic "aws" {
        for_each = try(replica.value.permissions_boundary, null)[*]

        content {
          permissions_boundary = aws.value
        }
      }
    }
  }

  # BEGIN attributes, which `make docs` derives from the provider
  abort_incomplete_days = var.abort_incomplete_days
  archive_after_days    = var.archive_after_days
  cloud_region          = var.cloud_region
  keep_backups          = var.keep_backups
  lock_mode             = var.lock_mode
  second_region         = var.second_region
  tags                  = var.tags

  dynamic "timeouts" {
    for_each = var.timeouts[*]

    content {
      create = try(timeouts.value.create, null)
      delete = try(timeouts.value.delete, null)
      read   = try(timeouts.value.read, null)
      update = try(timeouts.value.update, null)
    }
  }
  # END attributes
}
