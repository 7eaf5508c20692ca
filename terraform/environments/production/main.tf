locals {
  patches = "${path.module}/../../talos/patches"

  # Independent of `failover`, so that a promotion changes no DNS record.
  active_region = try(coalesce(concat([var.active_region], [for name, region in var.regions : name if region.failover != "SECONDARY"], keys(var.regions))...), null)

  # One name for all regions. It points to a healthy secondary while the primary is unhealthy.
  dns = {
    for name, region in local.region_values : name => {
      provider_type = "aws"
      zone          = var.dns_zone
      record        = var.dns_record
      failover      = region.failover
      health_check  = { path = "/healthz", failure_threshold = 3, request_interval = 10 }
    }
  }
}

provider "inferadb" {
  environment         = local.environment
  allowed_account_ids = var.allowed_account_ids == null ? null : concat(var.allowed_account_ids, var.gcp_project[*], var.digitalocean_team[*])
  default_tags        = { project = "inferadb" }

  dynamic "gcp" {
    for_each = var.gcp_project[*]

    content {
      project = gcp.value
    }
  }
}

# Not inside `stack`: the subnet routers need the network, and the cluster needs the routers.
module "region" {
  source   = "../../modules/region"
  for_each = local.regions

  name                   = each.key
  provider_type          = each.value.provider_type
  provider_region        = each.value.provider_region
  zones                  = each.value.zones
  cidr_block             = local.region_values[each.key].cidr_block
  topology               = local.has[each.key].private ? "private" : null
  single_nat_gateway     = each.value.provider_type == "aws" ? var.single_nat_gateway : null
  public_ingress         = local.has[each.key].private ? true : null
  ingress_proxy_protocol = true # the gateway admits and limits clients by their address
  dns                    = local.region_values[each.key].has_dns_record ? local.dns[each.key] : null
  tags                   = var.tags
  timeouts               = var.region_timeouts

  ingress_size_unit            = local.region_values[each.key].ingress_size_unit
  ingress_idle_timeout_seconds = local.region_values[each.key].ingress_idle_timeout_seconds
}

moved {
  from = module.stack["nyc1"].module.region[0]
  to   = module.region["nyc1"]
}

moved {
  from = module.stack["sfo1"].module.region[0]
  to   = module.region["sfo1"]
}

module "stack" {
  source   = "../../modules/regional-stack"
  for_each = local.regions

  environment  = local.environment
  region       = each.value
  cluster_name = "${local.cluster_prefix}-${each.key}"
  cidr_block   = local.region_values[each.key].cidr_block
  pod_cidr     = local.region_values[each.key].pod_cidr
  service_cidr = local.region_values[each.key].service_cidr
  dns          = local.dns[each.key]

  existing_region = module.region[each.key]
  wait_for        = lookup(merge(module.tailscale, local.gcp_routers), each.key, null)

  # Connections through the subnet routers come from the network itself.
  public_endpoint              = local.has[each.key].private ? var.public_endpoint : null
  kubernetes_api_allowed_cidrs = concat(var.kubernetes_api_allowed_cidrs, [local.region_values[each.key].cidr_block])
  talos_api_allowed_cidrs      = concat(var.talos_api_allowed_cidrs, [local.region_values[each.key].cidr_block])
  firewall_rules               = var.firewall_rules

  cloud_integration = true
  oidc_issuer_url   = local.oidc_issuer_url[each.key]
  delete_volumes    = local.region_values[each.key].force_destroy

  aws_account_id                = data.aws_caller_identity.this.account_id
  aws                           = each.value.provider_type == "aws" ? merge(local.region_values[each.key].aws, { permissions_boundary = local.permissions_boundary }) : null
  digitalocean_controller_token = each.value.provider_type == "digitalocean" ? var.digitalocean_controller_token : null

  control_plane       = local.nodes[each.key].control_plane
  worker_pools        = local.nodes[each.key].worker_pools
  fdb_redundancy_mode = local.fdb_redundancy_modes[each.key]
  backup = var.backup == null ? null : merge(var.backup, {
    bucket_prefix        = var.bucket_prefix
    permissions_boundary = local.permissions_boundary
    keep_backups         = var.keep_backups
    force_destroy        = var.backup.force_destroy || local.region_values[each.key].force_destroy
  })

  etcd_snapshots = var.etcd_snapshots
  restore_from   = local.region_values[each.key].restore_from

  node_generations = local.region_values[each.key].node_generations
  ca_generation    = local.region_values[each.key].ca_generation

  max_disruption               = var.max_disruption
  accept_volume_loss           = var.accept_volume_loss
  unchecked_disruption_budgets = var.unchecked_disruption_budgets
  drain_timeout                = var.drain_timeout
  timeouts                     = var.timeouts
  tags                         = var.tags

  cert_sans            = local.region_values[each.key].cert_sans
  api_hostname         = local.region_values[each.key].api_hostname
  image                = local.region_values[each.key].image
  registry_credentials = local.region_values[each.key].registry_credentials
  gcp                  = local.region_values[each.key].gcp

  talos_version      = var.talos_version
  kubernetes_version = var.kubernetes_version
  extensions         = var.extensions
  schematic_id       = var.schematic_id
  config_patches = concat([
    file("${local.patches}/common/sysctls.yaml"),
    file("${local.patches}/common/logs.yaml"),
    file("${local.patches}/machines/sysctls.yaml"),
    file("${local.patches}/production/hardening.yaml"),
    file("${local.patches}/${local.region_values[each.key].talos_patches}/common/kubelet.yaml"),
    file("${local.patches}/${local.region_values[each.key].talos_patches}/production/kubelet.yaml"),
  ], var.config_patches)
  control_plane_patches = concat([
    file("${local.patches}/common/cilium.yaml"),
    file("${local.patches}/${local.region_values[each.key].talos_patches}/common/no-flannel.yaml"),
    file("${local.patches}/${local.region_values[each.key].talos_patches}/${local.environment}/audit.yaml"),
    file("${local.patches}/${local.region_values[each.key].talos_patches}/production/pod-security.yaml"),
    file("${local.patches}/${local.region_values[each.key].talos_patches}/production/metrics.yaml"),
    file("${local.patches}/production/talos-api-access.yaml"),
  ], var.control_plane_patches)

  active_region        = { name = local.active_region, service_cidr = local.region_values[local.active_region].service_cidr }
  allowed_client_cidrs = var.allowed_client_cidrs
  image_repository     = var.image_repository
  settings             = var.settings
  deletion_protection  = var.deletion_protection
}
