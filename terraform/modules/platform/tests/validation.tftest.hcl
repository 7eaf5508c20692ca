# Invalid values fail during plan.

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

run "refuses_a_cloud_without_allow_lists" {
  command = plan
  variables {
    admin_cidrs          = null
    allowed_client_cidrs = null
  }
  expect_failures = [var.admin_cidrs, var.allowed_client_cidrs]
}

run "refuses_an_address_without_a_prefix_length" {
  command = plan
  variables {
    allowed_client_cidrs = ["203.0.113.7"]
  }
  expect_failures = [var.allowed_client_cidrs]
}

run "refuses_a_misspelled_key" {
  command = plan
  variables {
    flux = { path = "flux/clusters/trial", brunch = "next" }
  }
  expect_failures = [var.flux]
}

run "refuses_a_misspelled_key_of_nodes" {
  command = plan
  variables {
    control_plane = { cuont = 1 }
    worker_pools  = { general = { count = 1, taint = ["dedicated:NoSchedule"] } }
  }
  expect_failures = [var.control_plane, var.worker_pools]
}

run "refuses_existing_machines" {
  command = plan
  variables {
    cloud = "metal"
  }
  expect_failures = [var.cloud]
}
