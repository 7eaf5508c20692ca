# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

terraform {
  required_version = ">= 1.11"
}

# tflint-ignore: terraform_required_providers
provider "inferadb" {
  environment         = "trial"
  allowed_account_ids = ["123456789012"]
  default_tags        = { project = "inferadb" }
}

# tflint-ignore: terraform_required_providers
provider "aws" {
  region              = "us-east-1"
  allowed_account_ids = ["123456789012"]

  default_tags {
    tags = { project = "inferadb", "inferadb.com/environment" = "trial" }
  }
}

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

  profile   = "trial"
  directory = "../../../../patches/trial/talos"
}

module "region" {
  source = "../../../modules/region"

  name            = "nyc1"
  provider_type   = "aws"
  provider_region = "us-east-1"
  zones           = ["us-east-1a"]
  cidr_block      = "10.6.0.0/16"

  topology               = "public"
  ingress_proxy_protocol = true
  ingress_allowed_cidrs  = ["192.0.2.0/24"]
}

module "cluster" {
  source = "../../../modules/talos-cluster"

  name      = "trial-nyc1"
  region_id = module.region.id

  pod_cidr                     = "10.106.0.0/16"
  service_cidr                 = "10.206.0.0/16"
  ingress                      = true
  kubernetes_api_allowed_cidrs = ["192.0.2.0/24"]
  talos_api_allowed_cidrs      = ["192.0.2.0/24"]

  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  config_patches     = module.patches.all_nodes
  control_plane = {
    count          = 1
    machine_type   = "t3.medium"
    config_patches = module.patches.control_plane
  }
  worker_pools = { general = { count = 1, machine_type = "t3.xlarge" } }

  secrets_in_state       = false
  cloud_integration      = true
  oidc_issuer_url        = module.services.oidc_issuer_url
  delete_volumes         = var.force_destroy
  destroy_if_unreachable = var.force_destroy
  aws = {
    permissions_boundary = "arn:aws:iam::123456789012:policy/inferadb-trial-boundary"
  }

  deletion_protection = false
}

module "services" {
  source = "../../../modules/aws-services"

  environment          = "trial"
  region               = "nyc1"
  cluster_name         = "trial-nyc1"
  provider_type        = "aws"
  account_id           = "123456789012"
  aws_region           = "us-east-1"
  permissions_boundary = "arn:aws:iam::123456789012:policy/inferadb-trial-boundary"
  autoscaling          = false
  bucket_prefix        = "idb-123456789012"

  oidc_provider_id = module.cluster.oidc_provider_id
  oidc_documents   = module.cluster.oidc_documents
  force_destroy    = true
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

output "cluster_address" {
  description = "Data of the ConfigMap `cluster-address`: the name of the ingress load balancer."
  value       = regex("^(?P<DNS_RECORD>[^.]+)\\.(?P<DNS_ZONE>.+)$", lower(module.region.ingress_address))
}

output "roles" {
  description = "ARNs of the IAM roles for pods."
  value       = module.services.roles
}

output "oidc_provider_arn" {
  description = "ARN of the cluster's OIDC provider, for the module `pod-role`."
  value       = module.services.oidc_provider_arn
}

output "oidc_issuer_url" {
  description = "URL of the issuer of service-account tokens."
  value       = module.cluster.oidc_issuer_url
}
