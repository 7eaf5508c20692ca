output "region" {
  description = "Region, for `region` of the module `regional-stack`."
  value       = local.region

  precondition {
    condition     = var.backup_replica_region != var.aws_region
    error_message = "`backup_replica_region` must differ from `aws_region` (${var.aws_region}), so that the replica survives the loss of the region."
  }
}
