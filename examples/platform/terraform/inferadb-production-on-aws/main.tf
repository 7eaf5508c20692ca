terraform {
  required_providers {
    inferadb = { source = "unpublished.invalid/inferadb-deploy/inferadb", version = "~> 0.1" }
  }
}

provider "inferadb" {
  environment = "production"
}

variable "secrets" {
  type      = object({ in_cluster = map(map(string)) })
  ephemeral = true
}

locals {
  regions = {
    nyc1 = { cidr_block = "10.60.0.0/16", pod_cidr = "10.160.0.0/16", service_cidr = "10.220.0.0/16", backup_region = "us-west-2" }
    sfo1 = { cidr_block = "10.61.0.0/16", pod_cidr = "10.161.0.0/16", service_cidr = "10.221.0.0/16", backup_region = "us-east-1" }
  }
}

module "platform" {
  source   = "git::REPOSITORY//terraform/modules/aws-platform?ref=COMMIT"
  for_each = local.regions

  name          = each.key
  profile       = "production"
  cidr_block    = each.value.cidr_block
  pod_cidr      = each.value.pod_cidr
  service_cidr  = each.value.service_cidr
  backup_region = each.value.backup_region

  components           = ["foundationdb", "inferadb"]
  accepted_bugs        = [] # the plan names them
  database             = { redundancy = "double", volume_size = "64Gi" }
  regions              = local.regions
  active_region        = "nyc1"
  secrets_region       = "us-east-1"
  failover             = each.key == "nyc1" ? "PRIMARY" : "SECONDARY"
  domain               = "example.com"
  admin_cidrs          = ["203.0.113.7/32"] # the address that you connect from
  allowed_client_cidrs = ["203.0.113.7/32"]

  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  control_plane      = { count = 3, machine_type = "t4g.large" }
  worker_pools = {
    general   = { count = 3, machine_type = "t3a.xlarge" }
    database  = { count = 3, machine_type = "r7g.large", disk_size = 100, taints = ["dedicated=database:NoSchedule"] }
    stateless = { count = 3, machine_type = "t3a.xlarge" }
  }

  git_url = "GIT_URL"
  flux    = { path = "flux/clusters/inferadb-production-on-aws" }
  secrets = var.secrets.in_cluster
}
