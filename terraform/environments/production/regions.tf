# Available regions. `var.regions` selects those to create. The last part of a `source` is the region's cloud.

module "nyc1" {
  source = "../../regions/nyc1/aws"
}

module "sfo1" {
  source = "../../regions/sfo1/aws"
}

locals {
  known_regions = { for region in [module.nyc1.region, module.sfo1.region] : region.name => region }
  regions       = { for name in keys(local.region_values) : name => local.known_regions[name] }
}
