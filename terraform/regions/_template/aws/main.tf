# Properties of the region. Sizes, CIDR blocks and versions belong to the environments.

locals {
  region = {
    name                  = var.name
    provider_type         = "aws"
    provider_region       = var.provider_region
    zones                 = var.zones
    aws_region            = var.provider_region
    backup_replica_region = var.backup_replica_region
  }
}
