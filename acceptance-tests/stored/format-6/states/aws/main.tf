
terraform {
  required_providers {
    inferadb = {
      source  = "unpublished.invalid/inferadb-deploy/inferadb"
      version = "0.1.0"
    }
  }
}

provider "inferadb" {
  environment = "test"

}

resource "inferadb_region" "nyc1" {
  name          = "nyc1"
  provider_type = "aws"
  cidr_block    = "127.59.0.0/16"

  tags = { team = "a" }
}

resource "inferadb_cluster" "demo" {
  name               = "demo"
  region_id          = inferadb_region.nyc1.id
  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"

  kubernetes_api_allowed_cidrs = ["0.0.0.0/0"]
  talos_api_allowed_cidrs      = ["0.0.0.0/0"]

  control_plane {
    count        = 1
    machine_type = "medium"

  }

  worker_pool {
    name         = "general"
    count        = 1
    machine_type = "large"
  }
  secrets_in_state    = true
  ingress             = true
  deletion_protection = true
  tags                = { team = "a" }
}

resource "inferadb_fdb_backup" "demo" {
  name                = "inferadb-test-fdb-backup"
  region_id           = inferadb_region.nyc1.id
  deletion_protection = true
  tags                = { team = "a" }
}

resource "inferadb_cluster" "vault" {
  name                = "vault"
  region_id           = inferadb_region.nyc1.id
  talos_version       = "v1.14.1"
  kubernetes_version  = "1.36.8"
  secrets_in_state    = false
  deletion_protection = true

  kubernetes_api_allowed_cidrs = ["0.0.0.0/0"]
  talos_api_allowed_cidrs      = ["0.0.0.0/0"]

  control_plane {
    count        = 1
    machine_type = "medium"
  }
}
