# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

terraform {
  required_version = ">= 1.11"
}

# tflint-ignore: terraform_required_providers
provider "inferadb" {
  environment         = "production"
  allowed_account_ids = ["210987654321"]
  default_tags        = { project = "inferadb" }
}

# tflint-ignore: terraform_required_providers
provider "aws" {
  region              = "us-west-2"
  allowed_account_ids = ["210987654321"]

  default_tags {
    tags = { project = "inferadb", "inferadb.com/environment" = "production" }
  }
}

variable "force_destroy" {
  description = "Whether a destroy deletes volumes and backups. Apply it first."
  type        = bool
  default     = false
}

variable "keep_backups" {
  description = "Whether a destroy keeps buckets that contain backups, even with `force_destroy`."
  type        = bool
  default     = false
}

module "patches" {
  source = "../../../modules/talos-patches"

  profile   = "production"
  directory = "../../../../patches/production/talos"
}

module "region" {
  source = "../../../modules/region"

  name            = "sfo1"
  provider_type   = "aws"
  provider_region = "us-west-2"
  zones           = ["us-west-2a", "us-west-2b", "us-west-2c"]
  cidr_block      = "10.20.0.0/16"

  topology               = "private"
  single_nat_gateway     = false
  public_ingress         = true
  ingress_proxy_protocol = true
  dns = [
    {
      provider_type = "aws"
      zone          = "inferadb.com"
      record        = "api"
      failover      = "SECONDARY"
      health_check  = { path = "/healthz", failure_threshold = 3, request_interval = 10 }
    },
  ]
}

module "routers" {
  source = "../../../modules/tailscale-subnet-router"

  name                 = "production-sfo1"
  provider_region      = "us-west-2"
  routes               = ["10.20.0.0/16"]
  advertised_tags      = ["tag:subnet-router-production"]
  oauth_secret         = "inferadb/production/tailscale-router"
  permissions_boundary = "arn:aws:iam::210987654321:policy/inferadb-production-boundary"
  network_id           = module.region.network_id
  subnet_ids = {
    us-west-2a = module.region.public_subnet_ids["us-west-2a"]
    us-west-2b = module.region.public_subnet_ids["us-west-2b"]
  }
}

module "cluster" {
  source = "../../../modules/talos-cluster"

  name      = "prod-sfo1"
  region_id = [module.region.id, module.routers.instance_ids][0] # waits for the routers

  pod_cidr                     = "10.120.0.0/16"
  service_cidr                 = "10.220.0.0/16"
  ingress                      = true
  public_endpoint              = false
  kubernetes_api_allowed_cidrs = ["10.20.0.0/16"]
  talos_api_allowed_cidrs      = ["10.20.0.0/16"]

  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  config_patches     = module.patches.all_nodes
  control_plane = {
    count          = 3
    machine_type   = "t4g.large"
    config_patches = module.patches.control_plane
  }
  worker_pools = {
    database = {
      count        = 9
      machine_type = "r7g.large"
      disk_size    = 100
      taints       = ["dedicated=database:NoSchedule"]
      annotations  = { "inferadb.com/hold" = "database" }
    }
    general = { count = 3, machine_type = "t3a.xlarge" }
    stateless = {
      machine_type = "t3.xlarge"
      order        = 1
      autoscaling  = { min = 3, max = 9 }
      spot         = { instance_types = ["t3a.xlarge", "m5.xlarge", "m5a.xlarge"] }
    }
  }

  secrets_in_state       = false
  cloud_integration      = true
  oidc_issuer_url        = module.services.oidc_issuer_url
  delete_volumes         = var.force_destroy
  destroy_if_unreachable = var.force_destroy
  aws = {
    permissions_boundary = "arn:aws:iam::210987654321:policy/inferadb-production-boundary"
  }

  deletion_protection = true
}

module "backup" {
  source = "../../../modules/fdb-backup"

  name      = "inferadb-production-sfo1-fdb-backup"
  region_id = module.region.id
  replica = {
    provider_region      = "us-east-1"
    name                 = "inferadb-production-sfo1-fdb-backup-replica-use1"
    permissions_boundary = "arn:aws:iam::210987654321:policy/inferadb-production-boundary"
  }

  noncurrent_days     = 30
  deletion_protection = true
  force_destroy       = var.force_destroy
  keep_backups        = var.keep_backups
}

module "etcd_snapshots" {
  source = "../../../modules/fdb-backup"

  name      = "inferadb-production-sfo1-etcd"
  region_id = module.region.id

  retention_days  = 7
  noncurrent_days = 7
  keep_backups    = true
}

module "services" {
  source = "../../../modules/aws-services"

  environment                  = "production"
  region                       = "sfo1"
  cluster_name                 = "prod-sfo1"
  provider_type                = "aws"
  account_id                   = "210987654321"
  aws_region                   = "us-west-2"
  permissions_boundary         = "arn:aws:iam::210987654321:policy/inferadb-production-boundary"
  autoscaling                  = true
  dns_zone                     = "inferadb.com"
  bucket_prefix                = "inferadb"
  observability_retention_days = { logs = 30, traces = 7, metrics = 365 }

  oidc_provider_id     = module.cluster.oidc_provider_id
  oidc_documents       = module.cluster.oidc_documents
  backup_bucket        = module.backup.bucket
  etcd_snapshot_bucket = module.etcd_snapshots.bucket
  force_destroy        = true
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
    backup_url      = module.backup.url
    nodes           = { for name, node in module.cluster.nodes : name => { pool = node.pool, zone = node.zone, instance_id = node.instance_id } }
  }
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

output "observability_buckets" {
  description = "Names of the buckets for Loki, Tempo and Thanos."
  value       = module.services.observability_buckets
}
