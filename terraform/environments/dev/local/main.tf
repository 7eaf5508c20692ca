# Generated from environments/dev.yaml by `flux inferadb init dev`. Do not edit.

terraform {
  required_version = ">= 1.11"
}

# tflint-ignore: terraform_required_providers
provider "inferadb" {
  environment = "dev"

  docker {
    cached_registries = ["ghcr.io", "quay.io", "registry-1.docker.io", "registry.k8s.io"]
  }
}

# tflint-ignore: terraform_unused_declarations
variable "force_destroy" {
  description = "Whether a destroy deletes volumes and backups. Apply it first."
  type        = bool
  default     = true
}

# tflint-ignore: terraform_unused_declarations
variable "keep_backups" {
  description = "Whether a destroy keeps buckets that contain backups, even with `force_destroy`."
  type        = bool
  default     = false
}

module "patches" {
  source = "../../../modules/talos-patches"

  profile = "dev"
  registry_mirrors = {
    "docker.io"       = ["http://inferadb.dev.local_cache.registry-1.docker.io.internal:5000/v2"]
    "ghcr.io"         = ["http://inferadb.dev.local_cache.ghcr.io.internal:5000/v2"]
    "quay.io"         = ["http://inferadb.dev.local_cache.quay.io.internal:5000/v2"]
    "registry.k8s.io" = ["http://inferadb.dev.local_cache.registry.k8s.io.internal:5000/v2"]
  }
  directory = "../../../../patches/dev/talos"
}

module "region" {
  source = "../../../modules/region"

  name            = "local"
  provider_type   = "docker"
  provider_region = "local"
  zones           = ["local"]
  cidr_block      = "10.5.0.0/16"
}

module "cluster" {
  source = "../../../modules/talos-cluster"

  name      = "dev-local"
  region_id = module.region.id

  pod_cidr     = "10.105.0.0/16"
  service_cidr = "10.205.0.0/16"
  ingress      = true

  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  config_patches     = module.patches.all_nodes
  control_plane = {
    count          = 1
    machine_type   = "medium"
    config_patches = module.patches.control_plane
  }
  worker_pools = { general = { count = 1, machine_type = "medium" } }

  destroy_if_unreachable = true

  deletion_protection = false
}

output "region" {
  description = "IDs, addresses and nodes."
  value = {
    region_id       = module.region.id
    cluster_id      = module.cluster.id
    endpoint        = module.cluster.endpoint
    talos_endpoint  = module.cluster.talos_endpoint
    ingress_address = module.region.ingress_address
    nat_addresses   = module.region.nat_addresses
    fqdn            = module.region.fqdn
    backup_url      = null
    nodes           = { for name, node in module.cluster.nodes : name => { pool = node.pool, zone = node.zone, instance_id = node.instance_id } }
  }
}
