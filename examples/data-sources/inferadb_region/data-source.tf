data "inferadb_region" "shared" {
  id = "production/aws/us-east-1/nyc1"
}

resource "inferadb_cluster" "batch" {
  name               = "batch-nyc1"
  region_id          = data.inferadb_region.shared.id
  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"

  kubernetes_api_allowed_cidrs = ["203.0.113.7/32"]
  talos_api_allowed_cidrs      = ["203.0.113.7/32"]

  control_plane {
    count        = 3
    machine_type = "medium"
  }

  worker_pool {
    name         = "general"
    count        = 3
    machine_type = "large"
  }
}
