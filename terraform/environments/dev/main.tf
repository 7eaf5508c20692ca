locals {
  patches = "${path.module}/../../talos/patches"
}

# Uses the same Docker engine as the Docker CLI: `DOCKER_HOST` or the current context.
provider "inferadb" {
  environment = local.environment

  docker {
    load_balancer_image = var.load_balancer_image
  }
}

module "stack" {
  source   = "../../modules/regional-stack"
  for_each = local.regions

  environment  = local.environment
  region       = each.value
  cluster_name = "${local.cluster_prefix}-${each.key}"
  cidr_block   = var.regions[each.key].cidr_block
  pod_cidr     = var.regions[each.key].pod_cidr
  service_cidr = var.regions[each.key].service_cidr
  ports        = var.regions[each.key].ports

  control_plane       = var.control_plane
  worker_pools        = var.worker_pools
  fdb_redundancy_mode = var.fdb_redundancy_mode
  backup              = null

  node_generations = var.regions[each.key].node_generations
  ca_generation    = var.regions[each.key].ca_generation

  max_disruption               = var.max_disruption
  accept_volume_loss           = var.accept_volume_loss
  unchecked_disruption_budgets = var.unchecked_disruption_budgets
  drain_timeout                = var.drain_timeout
  timeouts                     = var.timeouts
  region_timeouts              = var.region_timeouts
  tags                         = var.tags

  cert_sans = var.regions[each.key].cert_sans

  talos_version      = var.talos_version
  kubernetes_version = var.kubernetes_version
  image              = var.talos_image
  config_patches = concat([
    file("${local.patches}/common/sysctls.yaml"),
    file("${local.patches}/common/logs.yaml"),
    file("${local.patches}/${var.regions[each.key].talos_patches}/common/kubelet.yaml"),
  ], var.config_patches)
  control_plane_patches = concat([
    file("${local.patches}/common/cilium.yaml"),
    file("${local.patches}/${var.regions[each.key].talos_patches}/common/no-flannel.yaml"),
    file("${local.patches}/${var.regions[each.key].talos_patches}/dev/single-node.yaml"),
  ], var.control_plane_patches)

  image_repository = var.image_repository
  settings         = var.settings
}
