provider "inferadb" {
  environment = var.environment
}

# Network and ingress load balancer. They remain when a cluster is replaced.
resource "inferadb_region" "nyc1" {
  name          = "nyc1"
  provider_type = var.provider_type
  cidr_block    = var.cidr_block
}

# Three control-plane nodes behind a load balancer, and two workers.
resource "inferadb_cluster" "demo" {
  name               = "demo"
  region_id          = inferadb_region.nyc1.id
  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  ingress            = true

  kubernetes_api_allowed_cidrs = var.admin_cidrs
  talos_api_allowed_cidrs      = var.admin_cidrs

  control_plane {
    count        = 3
    machine_type = "medium"
  }

  worker_pool {
    name         = "general"
    count        = var.worker_count
    machine_type = "large"
  }
}

# Bucket for FoundationDB backups.
resource "inferadb_fdb_backup" "demo" {
  name            = "inferadb-${var.environment}-fdb-backup"
  region_id       = inferadb_region.nyc1.id
  noncurrent_days = 7
}
