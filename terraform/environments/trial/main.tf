# The smallest environment on AWS: one zone, two nodes with public addresses, no domain and no backups.

locals {
  patches = "${path.module}/../../talos/patches"
}

provider "inferadb" {
  environment         = local.environment
  allowed_account_ids = var.allowed_account_ids
  default_tags        = { project = "inferadb" }
}

module "stack" {
  source   = "../../modules/regional-stack"
  for_each = local.regions

  environment = local.environment
  # Load balancers have a billed address in each zone.
  region       = merge(each.value, { zones = slice(each.value.zones, 0, 1) })
  cluster_name = "${local.cluster_prefix}-${each.key}"
  cidr_block   = var.regions[each.key].cidr_block
  pod_cidr     = var.regions[each.key].pod_cidr
  service_cidr = var.regions[each.key].service_cidr

  # No health check of Route 53 has to reach the ingress, so its security group can be as strict as the gateway.
  topology                     = "public"
  ingress_proxy_protocol       = true # the gateway admits and limits clients by their address
  ingress_allowed_cidrs        = var.allowed_client_cidrs
  kubernetes_api_allowed_cidrs = coalescelist(var.kubernetes_api_allowed_cidrs, var.allowed_client_cidrs)
  talos_api_allowed_cidrs      = coalescelist(var.talos_api_allowed_cidrs, var.allowed_client_cidrs)
  firewall_rules               = var.firewall_rules

  cloud_integration = true
  oidc_issuer_url   = var.regions[each.key].oidc_issuer_url
  aws               = merge(var.regions[each.key].aws, { permissions_boundary = local.permissions_boundary })
  delete_volumes    = true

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

  cert_sans            = var.regions[each.key].cert_sans
  api_hostname         = var.regions[each.key].api_hostname
  image                = var.regions[each.key].image
  registry_credentials = var.regions[each.key].registry_credentials

  talos_version      = var.talos_version
  kubernetes_version = var.kubernetes_version
  extensions         = var.extensions
  schematic_id       = var.schematic_id
  config_patches = concat([
    file("${local.patches}/common/sysctls.yaml"),
    file("${local.patches}/common/logs.yaml"),
    file("${local.patches}/machines/sysctls.yaml"),
    file("${local.patches}/production/hardening.yaml"),
    file("${local.patches}/${var.regions[each.key].talos_patches}/common/kubelet.yaml"),
    file("${local.patches}/${var.regions[each.key].talos_patches}/production/kubelet.yaml"),
  ], var.config_patches)
  control_plane_patches = concat([
    file("${local.patches}/common/cilium.yaml"),
    file("${local.patches}/${var.regions[each.key].talos_patches}/common/no-flannel.yaml"),
    file("${local.patches}/${var.regions[each.key].talos_patches}/production/pod-security.yaml"),
  ], var.control_plane_patches)

  allowed_client_cidrs = var.allowed_client_cidrs
  image_repository     = var.image_repository
  settings             = var.settings
}
