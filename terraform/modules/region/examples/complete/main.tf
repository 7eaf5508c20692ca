# Two regions with DNS failover: `api.inferadb.com` points to sfo1 while nyc1 is unhealthy.
# `inferadb.com` has its own health check, and fails over on its own.

variable "cidr_blocks" {
  description = "CIDR blocks of the networks by region."
  type        = map(string)
  default = {
    nyc1 = "10.10.0.0/16"
    sfo1 = "10.20.0.0/16"
  }
}

provider "inferadb" {
  environment = "example"
}

module "nyc1" {
  source = "../.."

  name       = "nyc1"
  cidr_block = var.cidr_blocks["nyc1"]

  dns = [
    { zone = "inferadb.com", record = "api", failover = "PRIMARY", health_check = {} },
    { zone = "inferadb.com", record = "@", failover = "PRIMARY", health_check = { path = "/healthz/shop" } },
  ]

  tags = { owner = "platform" }
}

module "sfo1" {
  source = "../.."

  name                  = "sfo1"
  provider_region       = "us-west-2" # us-west-1 only has two zones
  zones                 = ["us-west-2a", "us-west-2b", "us-west-2c"]
  cidr_block            = var.cidr_blocks["sfo1"]
  ingress_allowed_cidrs = ["203.0.113.0/24"]

  dns = [
    { zone = "inferadb.com", record = "api", failover = "SECONDARY" },
    { zone = "inferadb.com", record = "@", failover = "SECONDARY" },
  ]

  timeouts = { create = "20m" }
}

output "addresses" {
  description = "Addresses of the ingress load balancers."
  value = {
    nyc1 = module.nyc1.ingress_address
    sfo1 = module.sfo1.ingress_address
  }
}
