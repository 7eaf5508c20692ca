# The provider is mocked, so this needs no cloud and no Git repository.

mock_provider "inferadb" {
  mock_resource "inferadb_region" {
    defaults = {
      id              = "trial/digitalocean/nyc1/nyc1"
      ingress_address = "203.0.113.10"
    }
  }

  mock_resource "inferadb_cluster" {
    defaults = {
      id = "trial/digitalocean/nyc1/nyc1/trial-nyc1"
    }
  }
}

variables {
  name       = "nyc1"
  profile    = "trial"
  cloud      = "digitalocean"
  cidr_block = "10.60.0.0/16"

  admin_cidrs          = ["203.0.113.7/32"]
  allowed_client_cidrs = ["198.51.100.0/24"]
  talos_version        = "v1.14.1"
  kubernetes_version   = "1.36.8"

  git_url                       = "https://git.example.com/deploy.git"
  flux                          = { path = "flux/clusters/trial" }
  digitalocean_controller_token = "token"
  secrets                       = {}
}

run "create" {
  assert {
    condition     = inferadb_flux.this.values.CLUSTER_NAME == "trial-nyc1" && inferadb_flux.this.values.ENVIRONMENT == "trial"
    error_message = "The names must follow from the provider's environment."
  }

  assert {
    condition     = inferadb_flux.this.values.ALLOWED_CLIENT_CIDRS == "[\"198.51.100.0/24\"]"
    error_message = "The gateway must get the allow list."
  }

  assert {
    condition     = inferadb_flux.this.values.DNS_RECORD == "203-0-113-10"
    error_message = "The gateway's own name must lead to the load balancer."
  }
}

run "plan_without_changes" {
  command = plan
}
