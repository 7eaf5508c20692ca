module "nodes" {
  source = "./nodes"

  control_plane = var.control_plane
  worker_pools  = var.worker_pools
}

locals {
  # Sorted by `order` and name: Terraform compares the blocks of a plan by position.
  pool_names = [
    for key in sort([for name, pool in module.nodes.worker_pools : format("%04d %s", pool.order, name)]) : split(" ", key)[1]
  ]

  control_plane_keys = [
    # BEGIN control_plane_keys, which `make docs` derives from the provider
    "config_patches",
    "count",
    "disk_size",
    "disk_type",
    "machine_type",
    "zones",
    # END control_plane_keys
  ]

  worker_pool_keys = [
    "order",
    # BEGIN worker_pool_keys, which `make docs` derives from the provider
    "annotations",
    "autoscaling",
    "autoscaling.max",
    "autoscaling.min",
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
    "spot.instance_types",
    "spot.max_price",
    "spot.on_demand_base",
    "taints",
    "talos_version",
    "zones",
    # END worker_pool_keys
  ]
}

resource "inferadb_cluster" "this" {
  name               = var.name
  region_id          = var.region_id
  talos_version      = var.talos_version
  kubernetes_version = var.kubernetes_version

  pod_cidr                     = var.pod_cidr
  service_cidr                 = var.service_cidr
  kubernetes_api_allowed_cidrs = var.kubernetes_api_allowed_cidrs
  talos_api_allowed_cidrs      = var.talos_api_allowed_cidrs

  config_patches = var.config_patches
  secrets_wo     = var.secrets_in_state == true ? null : var.secrets_wo

  dynamic "digitalocean" {
    for_each = nonsensitive(var.digitalocean_controller_token == null) && var.digitalocean_controller_token_wo_version == null ? [] : [true]

    content {
      controller_token            = var.digitalocean_controller_token
      controller_token_wo         = var.digitalocean_controller_token_wo
      controller_token_wo_version = var.digitalocean_controller_token_wo_version
    }
  }

  control_plane {
    count             = module.nodes.control_plane.count
    machine_type      = module.nodes.control_plane.machine_type
    config_patches_wo = var.control_plane_config_patches_wo

    # BEGIN control_plane, which `make docs` derives from the provider
    config_patches = module.nodes.control_plane.config_patches
    disk_size      = module.nodes.control_plane.disk_size
    disk_type      = module.nodes.control_plane.disk_type
    zones          = module.nodes.control_plane.zones
    # END control_plane
  }

  dynamic "worker_pool" {
    for_each = local.pool_names

    content {
      name              = worker_pool.value
      machine_type      = module.nodes.worker_pools[worker_pool.value].machine_type
      labels            = merge({ "inferadb.com/pool" = worker_pool.value }, module.nodes.worker_pools[worker_pool.value].labels)
      config_patches_wo = lookup(var.worker_pool_config_patches_wo, worker_pool.value, null)

      # BEGIN worker_pool, which `make docs` derives from the provider
      annotations     = module.nodes.worker_pools[worker_pool.value].annotations
      config_patches  = module.nodes.worker_pools[worker_pool.value].config_patches
      count           = module.nodes.worker_pools[worker_pool.value].count
      disk_size       = module.nodes.worker_pools[worker_pool.value].disk_size
      disk_type       = module.nodes.worker_pools[worker_pool.value].disk_type
      extensions      = module.nodes.worker_pools[worker_pool.value].extensions
      max_surge       = module.nodes.worker_pools[worker_pool.value].max_surge
      max_unavailable = module.nodes.worker_pools[worker_pool.value].max_unavailable
      schematic_id    = module.nodes.worker_pools[worker_pool.value].schematic_id
      taints          = module.nodes.worker_pools[worker_pool.value].taints
      talos_version   = module.nodes.worker_pools[worker_pool.value].talos_version
      zones           = module.nodes.worker_pools[worker_pool.value].zones

      dynamic "autoscaling" {
        for_each = module.nodes.worker_pools[worker_pool.value].autoscaling[*]

        content {
          max = autoscaling.value.max
          min = autoscaling.value.min
        }
      }

      dynamic "spot" {
        for_each = module.nodes.worker_pools[worker_pool.value].spot[*]

        content {
          instance_types = spot.value.instance_types
          max_price      = spot.value.max_price
          on_demand_base = spot.value.on_demand_base
        }
      }
      # END worker_pool
    }
  }

  dynamic "etcd_snapshots" {
    for_each = var.etcd_snapshots[*]

    content {
      bucket       = etcd_snapshots.value.bucket
      cloud_region = try(etcd_snapshots.value.cloud_region, null)
      prefix       = try(etcd_snapshots.value.prefix, null)
      keep         = try(etcd_snapshots.value.keep, null)

      dynamic "aws" {
        for_each = try(etcd_snapshots.value.kms_key_arn, null) == null && try(etcd_snapshots.value.expected_bucket_owner, null) == null ? [] : [etcd_snapshots.value]

        content {
          kms_key_arn           = try(aws.value.kms_key_arn, null)
          expected_bucket_owner = try(aws.value.expected_bucket_owner, null)
        }
      }
    }
  }

  # BEGIN attributes, which `make docs` derives from the provider
  accept_config_loss           = var.accept_config_loss
  accept_image_loss            = var.accept_image_loss
  accept_volume_loss           = var.accept_volume_loss
  api_hostname                 = var.api_hostname
  ca_generation                = var.ca_generation
  cert_sans                    = var.cert_sans
  cloud_integration            = var.cloud_integration
  config_contract              = var.config_contract
  config_patches_wo            = var.config_patches_wo
  config_patches_wo_version    = var.config_patches_wo_version
  credentials_in_state         = var.credentials_in_state
  delete_volumes               = var.delete_volumes
  deletion_protection          = var.deletion_protection
  destroy_if_unreachable       = var.destroy_if_unreachable
  disk_encryption              = var.disk_encryption
  drain_timeout                = var.drain_timeout
  extensions                   = var.extensions
  firewall_rules               = var.firewall_rules
  image                        = var.image
  ingress                      = var.ingress
  max_disruption               = var.max_disruption
  node_generations             = var.node_generations
  oidc_issuer_url              = var.oidc_issuer_url
  public_endpoint              = var.public_endpoint
  registry_credentials         = var.registry_credentials
  schematic_id                 = var.schematic_id
  secrets_in_state             = var.secrets_in_state
  tags                         = var.tags
  unchecked_disruption_budgets = var.unchecked_disruption_budgets

  dynamic "aws" {
    for_each = var.aws[*]

    content {
      autoscaling_role_arn           = try(aws.value.autoscaling_role_arn, null)
      control_plane_instance_profile = try(aws.value.control_plane_instance_profile, null)
      disk_kms_key_arn               = try(aws.value.disk_kms_key_arn, null)
      permissions_boundary           = try(aws.value.permissions_boundary, null)
      worker_instance_profile        = try(aws.value.worker_instance_profile, null)
    }
  }

  dynamic "gcp" {
    for_each = var.gcp[*]

    content {
      control_plane_service_account = try(gcp.value.control_plane_service_account, null)
      disk_kms_key_name             = try(gcp.value.disk_kms_key_name, null)
      worker_service_account        = try(gcp.value.worker_service_account, null)
    }
  }

  dynamic "health_check" {
    for_each = var.health_check

    content {
      api_version = health_check.value.api_version
      condition   = health_check.value.condition
      field       = health_check.value.field
      kind        = health_check.value.kind
      name        = health_check.value.name
      namespace   = health_check.value.namespace
      values      = health_check.value.values
    }
  }

  dynamic "restore_from" {
    for_each = var.restore_from[*]

    content {
      bucket       = restore_from.value.bucket
      cloud_region = restore_from.value.cloud_region
      key          = restore_from.value.key
      secrets_key  = restore_from.value.secrets_key

      dynamic "aws" {
        for_each = restore_from.value.aws[*]

        content {
          expected_bucket_owner = try(aws.value.expected_bucket_owner, null)
        }
      }
    }
  }

  dynamic "timeouts" {
    for_each = var.timeouts[*]

    content {
      create = try(timeouts.value.create, null)
      delete = try(timeouts.value.delete, null)
      read   = try(timeouts.value.read, null)
      update = try(timeouts.value.update, null)
    }
  }
  # END attributes
}
