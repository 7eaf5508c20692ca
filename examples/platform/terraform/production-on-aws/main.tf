terraform {
  required_providers {
    inferadb = { source = "unpublished.invalid/inferadb-deploy/inferadb", version = "~> 0.1" }
  }
}

provider "inferadb" {
  environment = "production"
}

variable "secrets" {
  type      = object({ git_token = string, webhook_url = string })
  ephemeral = true
}

module "platform" {
  source = "git::REPOSITORY//terraform/modules/aws-platform?ref=COMMIT"

  name       = "nyc1"
  profile    = "production"
  cidr_block = "10.60.0.0/16"

  admin_cidrs          = ["203.0.113.7/32"] # the address that you connect from
  allowed_client_cidrs = ["0.0.0.0/0"]

  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  control_plane      = { count = 3, machine_type = "t4g.medium" }
  worker_pools       = { general = { count = 3, machine_type = "t3a.xlarge" } }

  domain = "example.com"
  apps   = { hello = {} }

  git_url = "GIT_URL"
  flux    = { path = "flux/clusters/production-on-aws" }

  secrets = {
    "flux-system"          = { username = "git", password = var.secrets.git_token }
    "secret-store/webhook" = { url = var.secrets.webhook_url }
  }
}

output "cluster_id" {
  value = module.platform.cluster_id
}

output "ingress_address" {
  value = module.platform.ingress_address
}
