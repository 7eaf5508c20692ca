list "inferadb_region" "all" {
  provider = inferadb

  config {
    provider_type   = "aws"
    provider_region = "nyc1"
  }
}
