terraform {
  required_providers {
    inferadb = { source = "unpublished.invalid/inferadb-deploy/inferadb", version = "~> 0.1" }
    aws      = { source = "hashicorp/aws", version = "~> 6.40" }
  }
}

provider "inferadb" {
  environment = "trial"
}

variable "secrets" {
  type      = object({ git_token = string, webhook_url = string })
  ephemeral = true
}

module "platform" {
  source = "git::REPOSITORY//terraform/modules/aws-platform?ref=COMMIT"

  name       = "nyc1"
  profile    = "trial"
  cidr_block = "10.60.0.0/16"

  components    = ["foundationdb", "inferadb"]
  accepted_bugs = [] # the plan names them

  admin_cidrs          = ["203.0.113.7/32"] # the address that you connect from
  allowed_client_cidrs = ["203.0.113.7/32"]

  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  control_plane      = { count = 1, machine_type = "t3.medium" }
  worker_pools       = { general = { count = 1, machine_type = "t3.xlarge" } }

  git_url = "GIT_URL"
  flux    = { path = "flux/clusters/inferadb-trial-on-aws" }

  secrets = {
    "flux-system"          = { username = "git", password = var.secrets.git_token }
    "secret-store/webhook" = { url = var.secrets.webhook_url }
  }
}

output "region" {
  value = { cluster_id = module.platform.cluster_id, ingress_address = module.platform.ingress_address }
}
