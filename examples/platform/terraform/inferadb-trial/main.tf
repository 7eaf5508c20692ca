terraform {
  required_providers {
    inferadb = { source = "unpublished.invalid/inferadb-deploy/inferadb", version = "~> 0.1" }
  }
}

provider "inferadb" {
  environment = "trial"
}

variable "secrets" {
  type      = object({ git_token = string, controller_token = string, webhook_url = string })
  ephemeral = true
}

module "platform" {
  source = "git::REPOSITORY//terraform/modules/platform?ref=COMMIT"

  name       = "nyc1"
  profile    = "trial"
  cloud      = "digitalocean"
  cidr_block = "10.60.0.0/16"

  components    = ["foundationdb", "inferadb"]
  accepted_bugs = [] # the plan names them

  admin_cidrs          = ["203.0.113.7/32"] # the address that you connect from
  allowed_client_cidrs = ["203.0.113.7/32"]

  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  control_plane      = { count = 1 }
  worker_pools       = { general = { count = 1, machine_type = "s-4vcpu-8gb" } }

  git_url = "GIT_URL"
  flux    = { path = "flux/clusters/inferadb-trial" }

  digitalocean_controller_token = var.secrets.controller_token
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
