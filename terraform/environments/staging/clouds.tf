# Adapts the environment's values, which are written for AWS, to the cloud of each region: docs/choosing-clouds.md

locals {
  features = {
    aws          = { private = true, groups = true, disks = true, spot_options = true }
    gcp          = { private = true, groups = true, disks = true, spot_options = false }
    digitalocean = { private = false, groups = false, disks = false, spot_options = false }
  }

  # The validation of `regions` reports unknown names.
  cloud_of = { for name in setunion(keys(var.regions), keys(var.drill_regions)) : name => try(local.known_regions[name].provider_type, "aws") }
  clouds   = toset(values(local.cloud_of))
  has      = { for name, cloud in local.cloud_of : name => local.features[cloud] }

  nodes = {
    for name, cloud in local.cloud_of : name => {
      control_plane = merge(var.control_plane, {
        machine_type = try(var.machine_types[cloud].control_plane, var.control_plane.machine_type)
        disk_size    = local.has[name].disks ? var.control_plane.disk_size : null
        disk_type    = cloud == "aws" ? var.control_plane.disk_type : null
      })
      worker_pools = {
        for key, pool in local.worker_pools : key => merge(pool, {
          machine_type = try(var.machine_types[cloud][key], pool.machine_type)
          disk_size    = local.has[name].disks ? pool.disk_size : null
          disk_type    = cloud == "aws" ? pool.disk_type : null
          count        = local.has[name].groups ? pool.count : try(pool.autoscaling.min, pool.count)
          autoscaling  = local.has[name].groups ? pool.autoscaling : null
          spot         = local.has[name].groups && pool.spot != null ? { for option, value in pool.spot : option => local.has[name].spot_options ? value : null } : null
        })
      }
    }
  }

  # Without zones, three copies are on three nodes.
  fdb_redundancy_modes = {
    for name, region in local.regions : name => local.size.fdb_redundancy_mode == "three_data_hall" && length(region.zones) == 1 ? "triple" : local.size.fdb_redundancy_mode
  }

  # Each cloud's budget is the share of its regions, and at least that of one. A drill does not change it.
  monthly_limits = {
    for cloud in keys(local.features) : cloud => ceil(
      local.size.monthly_limit * max(1, length([for name in keys(var.regions) : name if local.cloud_of[name] == cloud])) / max(1, length(var.regions))
    )
  }
}
