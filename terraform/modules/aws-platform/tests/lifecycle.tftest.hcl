mock_provider "inferadb" {
  mock_resource "inferadb_region" {
    defaults = {
      id              = "production/aws/us-east-1/nyc1"
      account_id      = "123456789012"
      provider_region = "us-east-1"
      ingress_address = "ingress.example.com"
    }
  }

  mock_resource "inferadb_cluster" {
    defaults = {
      id               = "production/aws/us-east-1/nyc1/production-nyc1"
      oidc_provider_id = "arn:aws:iam::123456789012:oidc-provider/example.com"
    }
  }
}

# `acceptance/flux/platform.rs` creates the roles, with the real providers.
override_module {
  target = module.services
}

mock_provider "aws" {}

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
    condition     = output.workload_identity.bucket_prefix == "idb-123456789012"
    error_message = "The names of buckets must not change, and must belong to this account."
  }
}

run "plan_without_changes" {
  command = plan

  variables {
    apps = { blog = {}, shop = { postgres = true } }
  }
}
