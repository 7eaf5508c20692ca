# Two routers for a region created by the module `region`.

provider "aws" {
  region = "us-east-1"
}

variable "network_id" {
  description = "ID of the VPC: the output `network_id` of the module `region`."
  type        = string
}

variable "subnet_ids" {
  description = "Subnets of the routers: two of the output `subnet_ids` of the module `region`."
  type        = map(string)
}

module "routers" {
  source = "../.."

  name            = "production-nyc1"
  network_id      = var.network_id
  subnet_ids      = var.subnet_ids
  routes          = ["10.10.0.0/16"]
  oauth_secret    = "inferadb/production/tailscale-router"
  advertised_tags = ["tag:subnet-router-production"]
}

output "instance_ids" {
  description = "Instance IDs of the routers."
  value       = module.routers.instance_ids
}
