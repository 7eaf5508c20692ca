list "inferadb_fdb_backup" "all" {
  provider = inferadb

  config {
    provider_type   = "aws"
    provider_region = "nyc1"
  }
}
