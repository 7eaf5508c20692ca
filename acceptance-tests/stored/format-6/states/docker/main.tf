
terraform {
  required_providers {
    inferadb = {
      source  = "unpublished.invalid/inferadb-deploy/inferadb"
      version = "0.1.0"
    }
  }
}

provider "inferadb" {
  environment = "test0"
  docker {
    load_balancer_image = "tests/haproxy:1"
    backup_image        = "tests/versitygw:1"
  }
}

resource "inferadb_region" "nyc1" {
  name          = "local"
  provider_type = "docker"
  cidr_block    = "10.120.0.0/20"
  ports         = { "80" = 19000, "443" = 19100 }
  tags          = { team = "a" }
}

resource "inferadb_cluster" "demo" {
  name                         = "demo"
  region_id                    = inferadb_region.nyc1.id
  talos_version                = "v1.14.1"
  kubernetes_version           = "1.36.8"
  image                        = "tests/talos:v1.14.1"
  kubernetes_api_allowed_cidrs = ["0.0.0.0/0"]
  talos_api_allowed_cidrs      = ["0.0.0.0/0"]

  control_plane {
    count        = 1
    machine_type = "small"

  }

  worker_pool {
    name         = "general"
    count        = 1
    machine_type = "small"
  }
  secrets_in_state    = true
  ingress             = true
  deletion_protection = true
  tags                = { team = "a" }
}

resource "inferadb_fdb_backup" "demo" {
  name                = "inferadb-test0-fdb-backup"
  region_id           = inferadb_region.nyc1.id
  deletion_protection = true
  tags                = { team = "a" }
}
