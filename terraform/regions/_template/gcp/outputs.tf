output "region" {
  description = "Region, for `region` of the module `regional-stack`."
  value       = local.region

  precondition {
    condition     = alltrue([for zone in var.zones : startswith(zone, "${var.provider_region}-")])
    error_message = "`zones` (${join(", ", var.zones)}) must be in `provider_region` (${var.provider_region})."
  }

  precondition {
    condition     = var.backup_replica_region != var.aws_region
    error_message = "`backup_replica_region` must differ from `aws_region` (${var.aws_region}), so that the replica survives the loss of the region."
  }
}
