terraform {
  required_providers {
    inferadb = { source = "unpublished.invalid/inferadb-deploy/inferadb", version = "~> 0.1" }
  }
}

provider "inferadb" {
  environment = "production"
}

variable "secrets" {
  type      = object({ git_token = string, controller_token = string, dns_token = string, webhook_url = string })
  ephemeral = true
}

module "platform" {
  source = "git::REPOSITORY//terraform/modules/platform?ref=COMMIT"

  name       = "nyc1"
  profile    = "production"
  cloud      = "digitalocean"
  cidr_block = "10.60.0.0/16"

  admin_cidrs          = ["203.0.113.7/32"] # the address that you connect from
  allowed_client_cidrs = ["0.0.0.0/0"]

  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  control_plane      = { count = 3, machine_type = "s-2vcpu-4gb" }
  worker_pools       = { general = { count = 3, machine_type = "s-4vcpu-8gb" } }

  domain            = "example.com"
  apps              = { hello = {} }
  backup_region     = "sfo3"
  secret_recipients = ["AGE_RECIPIENT"]

  git_url = "GIT_URL"
  flux    = { path = "flux/clusters/production" }

  digitalocean_controller_token = var.secrets.controller_token
  secrets = {
    "flux-system"          = { username = "git", password = var.secrets.git_token }
    "secret-store/dns"     = { token = var.secrets.dns_token }
    "secret-store/webhook" = { url = var.secrets.webhook_url }
  }
}

output "cluster_id" {
  value = module.platform.cluster_id
}

output "ingress_address" {
  value = module.platform.ingress_address
}
