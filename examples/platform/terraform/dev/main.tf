terraform {
  required_providers {
    inferadb = { source = "unpublished.invalid/inferadb-deploy/inferadb", version = "~> 0.1" }
  }
}

provider "inferadb" {
  environment = "dev"
}

variable "git_token" {
  description = "Token that can read your repository."
  ephemeral   = true
}

module "platform" {
  source = "git::REPOSITORY//terraform/modules/platform?ref=COMMIT"

  name       = "local"
  profile    = "dev"
  cloud      = "docker"
  cidr_block = "10.5.0.0/16"

  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  control_plane      = { count = 1 }
  worker_pools       = { general = { count = 1 } }

  git_url = "GIT_URL"
  flux    = { path = "flux/clusters/dev" }
  secrets = {
    flux-system = { username = "git", password = var.git_token }
  }
}

output "cluster_id" {
  value = module.platform.cluster_id
}
