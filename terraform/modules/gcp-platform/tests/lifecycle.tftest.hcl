mock_provider "inferadb" {
  mock_resource "inferadb_region" {
    defaults = {
      id              = "production/gcp/us-east4/nyc1"
      account_id      = "acme-production"
      provider_region = "us-east4"
      ingress_address = "203.0.113.10"
    }
  }

  mock_resource "inferadb_cluster" {
    defaults = {
      id               = "production/gcp/us-east4/nyc1/production-nyc1"
      oidc_provider_id = "projects/123456789012/locations/global/workloadIdentityPools/production-nyc1/providers/kubernetes"
    }
  }
}

# `acceptance/flux/platform.rs` creates the roles, with the real providers.
override_module {
  target = module.services
}

mock_provider "google" {}

variables {
  name       = "nyc1"
  profile    = "production"
  cidr_block = "10.60.0.0/16"
  domain     = "example.com"

  admin_cidrs          = ["203.0.113.7/32"]
  allowed_client_cidrs = ["198.51.100.0/24"]
  talos_version        = "v1.14.1"
  kubernetes_version   = "1.36.8"

  git_url = "https://git.example.com/deploy.git"
  flux    = { path = "flux/clusters/production" }
  secrets = {}
}

run "each_app_gets_its_buckets" {
  variables {
    apps = { blog = {}, shop = { postgres = true } }
  }

  assert {
    condition     = join(",", keys(output.buckets)) == "etcd,pg-shop,pv-blog,pv-shop"
    error_message = "Only DigitalOcean needs the bucket with copies."
  }

  assert {
    condition     = output.workload_identity.bucket_prefix == "idb-${substr(sha256("acme-production"), 0, 12)}"
    error_message = "The names of buckets must not change, and must belong to this account."
  }
}

run "plan_without_changes" {
  command = plan

  variables {
    apps = { blog = {}, shop = { postgres = true } }
  }
}
