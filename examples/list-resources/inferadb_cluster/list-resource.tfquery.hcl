list "inferadb_cluster" "all" {
  provider = inferadb

  config {
    provider_type   = "aws"
    provider_region = "nyc1"
  }
}
