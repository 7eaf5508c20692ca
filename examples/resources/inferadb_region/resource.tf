resource "inferadb_region" "nyc1" {
  name          = "nyc1" # us-east-1 on AWS
  provider_type = "aws"
  cidr_block    = "10.10.0.0/16"

  # api.inferadb.com points to this region while it is healthy, otherwise to the SECONDARY region.
  dns {
    zone     = "inferadb.com"
    record   = "api"
    failover = "PRIMARY"
    health_check {
      path              = "/healthz"
      failure_threshold = 3
      request_interval  = 10
    }
  }

  # inferadb.com has its own health check, so it fails over without moving the API.
  dns {
    zone     = "inferadb.com"
    record   = "@"
    failover = "PRIMARY"
    health_check {
      path = "/healthz/shop"
    }
  }
}
