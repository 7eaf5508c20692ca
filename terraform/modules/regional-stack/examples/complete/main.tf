# A region like in staging.

variable "cidr_block" {
  description = "CIDR block of the region's network."
  type        = string
  default     = "10.30.0.0/16"
}

provider "inferadb" {
  environment = "example"
}

module "patches" {
  source = "../../../talos-patches"

  profile = "staging"
}

module "stack" {
  source = "../.."

  environment  = "example"
  cluster_name = "example-nyc1"
  cidr_block   = var.cidr_block

  region = {
    name                  = "nyc1"
    provider_type         = "aws"
    provider_region       = "us-east-1"
    zones                 = ["us-east-1a", "us-east-1b", "us-east-1c"]
    backup_replica_region = "us-west-2"
  }

  dns = {
    zone   = "inferadb.com"
    record = "api.example"
  }

  pod_cidr     = "10.130.0.0/16"
  service_cidr = "10.230.0.0/16"

  control_plane = { machine_type = "small" }
  worker_pools = {
    general  = { count = 2 }
    database = { count = 3, taints = ["dedicated=database:NoSchedule"] }
  }
  fdb_redundancy_mode = "double"

  config_patches        = module.patches.all_nodes
  control_plane_patches = module.patches.control_plane
}

output "cluster_id" {
  description = "ID of the cluster."
  value       = module.stack.cluster_id
}
