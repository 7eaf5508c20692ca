# Properties of the region. Sizes, CIDR blocks and versions belong to the environments.

locals {
  region = {
    name                  = var.name
    provider_type         = "digitalocean"
    provider_region       = var.provider_region
    zones                 = tolist([var.provider_region]) # a region is one data center
    aws_region            = var.aws_region
    backup_replica_region = var.backup_replica_region
  }
}
