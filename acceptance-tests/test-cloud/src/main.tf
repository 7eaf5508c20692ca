terraform {
  required_providers {
    inferadb = {
      source  = "unpublished.invalid/inferadb-deploy/inferadb"
      version = "~> 0.1"
    }
  }
}

variable "test" {
  description = "What the steps of the test change."
  type        = map(string)
}

provider "inferadb" {
  environment         = var.test.environment
  allowed_account_ids = [var.test.account]
}

resource "inferadb_region" "test" {
  name          = "nyc1"
  provider_type = var.test.cloud
  cidr_block    = var.test.cidr_block
}

resource "inferadb_cluster" "test" {
  name               = "test"
  region_id          = inferadb_region.test.id
  talos_version      = var.test.talos
  kubernetes_version = var.test.kubernetes
  ingress            = true

  kubernetes_api_allowed_cidrs = [var.test.admin_cidr]
  talos_api_allowed_cidrs      = [var.test.admin_cidr]

  control_plane {
    count        = var.test.control_plane
    machine_type = "medium"

    config_patches = [
      for name in compact([var.test.manifest]) : yamlencode({ cluster = { inlineManifests = [{ name = "pods", contents = file(name) }] } })
    ]
  }

  worker_pool {
    name         = "general"
    count        = var.test.workers
    machine_type = var.test.worker_type
  }
}

resource "inferadb_fdb_backup" "test" {
  name      = "inferadb-${var.test.environment}-backup"
  region_id = inferadb_region.test.id
}

output "ingress" {
  description = "Address of the ingress load balancer."
  value       = inferadb_region.test.ingress_address
}

output "ids" {
  description = "Address and ID of each resource, in the order of imports."
  value = [
    ["inferadb_region.test", inferadb_region.test.id],
    ["inferadb_cluster.test", inferadb_cluster.test.id],
    ["inferadb_fdb_backup.test", inferadb_fdb_backup.test.id],
  ]
}
