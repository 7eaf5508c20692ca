locals {
  is_on_cloud        = var.cloud != "docker"
  is_on_digitalocean = var.cloud == "digitalocean"
  environment        = provider::inferadb::parse_id(module.region.id).environment

  # The gateway's own name. The hosts of apps are in the folder. Only AWS gives a load balancer a name. Elsewhere, sslip.io
  # resolves a name to the address in it.
  gateway_name = regex("^(?P<record>[^.]+)\\.(?P<zone>.+)$", (
    var.cloud == "aws" ? lower(module.region.ingress_address) :
    local.is_on_cloud ? "${replace(module.region.ingress_address, ".", "-")}.sslip.io" : "api.localhost"
  ))

  control_plane_keys = [
    # BEGIN control_plane, which `make docs` derives from the provider
    "config_patches",
    "count",
    "disk_size",
    "disk_type",
    "machine_type",
    "zones",
    # END control_plane
  ]

  worker_pool_keys = [
    "order",
    # BEGIN worker_pool, which `make docs` derives from the provider
    "annotations",
    "autoscaling",
    "config_patches",
    "count",
    "disk_size",
    "disk_type",
    "extensions",
    "labels",
    "machine_type",
    "max_surge",
    "max_unavailable",
    "schematic_id",
    "spot",
    "taints",
    "talos_version",
    "zones",
    # END worker_pool
  ]

  # The folder has the other keys of `cluster-settings`. It repeats these two, so the plan fails if it was written for another
  # profile or cloud.
  of_folder = {
    PROFILE       = var.profile
    PROVIDER_TYPE = var.cloud
  }

  of_region = {
    ACCOUNT_ID           = local.is_on_cloud ? module.region.account_id : ""
    ALLOWED_CLIENT_CIDRS = jsonencode(coalesce(var.allowed_client_cidrs, [var.cidr_block, var.pod_cidr]))
    CLUSTER_NAME         = module.cluster.name
    DEV_REGISTRY_ADDRESS = local.is_on_cloud ? "" : cidrhost(var.cidr_block, -6)
    DNS_RECORD           = local.gateway_name.record
    DNS_ZONE             = local.gateway_name.zone
    ENVIRONMENT          = local.environment
    FLEET_CLUSTERS       = jsonencode([{ cluster = module.cluster.name }])
    POD_CIDR             = var.pod_cidr
    PROVIDER_REGION      = module.region.provider_region
    REGION               = var.name
    SECRET_STORE         = local.is_on_cloud ? local.environment : "local"
  }
}

module "patches" {
  source = "../talos-patches"

  profile   = var.profile
  directory = var.talos_patches
}

module "region" {
  source = "../region"

  name            = var.name
  provider_type   = var.cloud
  provider_region = var.region
  zones           = var.zones
  cidr_block      = var.cidr_block

  # The gateway needs the clients' addresses for `allowed_client_cidrs`.
  ingress_proxy_protocol = local.is_on_cloud ? true : null
}

module "cluster" {
  source = "../talos-cluster"

  name      = "${local.environment}-${var.name}"
  region_id = module.region.id

  pod_cidr                     = var.pod_cidr
  service_cidr                 = var.service_cidr
  ingress                      = true
  kubernetes_api_allowed_cidrs = var.admin_cidrs
  talos_api_allowed_cidrs      = var.admin_cidrs

  talos_version      = var.talos_version
  kubernetes_version = var.kubernetes_version
  config_patches     = module.patches.all_nodes
  control_plane = merge(var.control_plane, {
    config_patches = concat(module.patches.control_plane, try(var.control_plane.config_patches, []))
  })
  worker_pools = var.worker_pools

  # DigitalOcean does not encrypt the disks of Droplets, and a running cluster cannot add that.
  disk_encryption     = local.is_on_digitalocean ? true : null
  deletion_protection = coalesce(var.deletion_protection, var.profile == "production")

  destroy_if_unreachable = var.destroy_if_unreachable
  aws                    = var.permissions_boundary == null ? null : { permissions_boundary = var.permissions_boundary }

  cloud_integration                        = local.is_on_cloud ? true : null
  digitalocean_controller_token_wo         = var.digitalocean_controller_token
  digitalocean_controller_token_wo_version = local.is_on_digitalocean ? var.secrets_version : null
}

resource "inferadb_flux" "this" {
  cluster_id = module.cluster.id

  url              = var.git_url
  path             = var.flux.path
  branch           = try(var.flux.branch, null)
  checkout         = try(var.flux.checkout, null)
  follow_branch    = try(var.flux.follow_branch, null)
  manifests_url    = try(var.flux.manifests_url, null)
  manifests_sha256 = try(var.flux.manifests_sha256, null)

  values = merge(local.of_folder, local.of_region)
  fixed_values = {
    PROFILE = "Each profile has its own nodes, policies and storage. Create another environment instead."
  }

  secrets_wo         = var.secrets
  secrets_wo_version = var.secrets_version
  accept_data_loss   = var.accept_data_loss

  timeouts {
    create = try(var.flux.timeout, null)
    update = try(var.flux.timeout, null)
  }
}
