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

run "refuses_nodes_that_are_no_objects" {
  command = plan
  variables {
    control_plane = 3
    worker_pools  = { general = 3 }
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

run "refuses_inferadb_with_unaccepted_bugs" {
  command = plan
  variables {
    components    = ["foundationdb", "inferadb"]
    accepted_bugs = ["denies-granted-access"]
  }
  expect_failures = [var.accepted_bugs]
}

run "refuses_production_without_a_safe_place_for_backups" {
  command = plan
  variables {
    profile       = "production"
    backup_region = "nyc3"
  }
  expect_failures = [var.backup_region, var.domain, var.secret_recipients]
}

run "refuses_regions_that_would_each_be_active_with_their_own_keys" {
  command = plan
  variables {
    backup_region = "sfo3"
    regions = {
      fra1 = { service_cidr = "10.220.0.0/16", backup_region = "ams3" }
      nyc1 = { service_cidr = "10.96.0.0/12", backup_region = "sfo3" }
    }
  }
  expect_failures = [var.active_region, var.secrets_region]
}
