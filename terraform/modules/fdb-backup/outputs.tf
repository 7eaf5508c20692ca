output "id" {
  description = "ID of the backup store: `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME`."
  value       = inferadb_fdb_backup.this.id
}

output "bucket" {
  description = "Name of the bucket."

  # Callers compare it with `null` in `count` and `for_each`. `terraform import` does not know the name while the bucket is not
  # in the state, but it knows that `coalesce` never returns `null`.
  value = coalesce(inferadb_fdb_backup.this.bucket)
}

output "host" {
  description = "Host name of the bucket."
  value       = inferadb_fdb_backup.this.host
}

output "url" {
  description = "Backup URL for `fdbbackup start -d`."
  value       = inferadb_fdb_backup.this.url
}

output "replica_bucket" {
  description = "Name of the replica's bucket, or `null` without `replica`."
  value       = inferadb_fdb_backup.this.replica_bucket
}
