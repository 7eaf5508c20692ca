# Invalid values fail during plan.

provider "inferadb" {
  environment = "test"
}

variables {
  environment  = "test"
  cluster_name = "test-nyc1"
  cidr_block   = "10.10.0.0/16"
  region = {
    name            = "nyc1"
    provider_type   = "aws"
    provider_region = "us-east-1"
    zones           = ["us-east-1a", "us-east-1b", "us-east-1c"]
  }
  pod_cidr     = "10.110.0.0/16"
  service_cidr = "10.210.0.0/16"
  worker_pools = {
    general  = { count = 1 }
    database = { count = 9, taints = ["dedicated=database:NoSchedule"] }
  }
  fdb_redundancy_mode = "three_data_hall"
}

run "refuses_three_data_hall_in_two_zones" {
  command = plan
  variables {
    region = {
      name            = "sfo1"
      provider_type   = "aws"
      provider_region = "us-west-1"
      zones           = ["us-west-1a", "us-west-1b"]
    }
  }
  expect_failures = [var.fdb_redundancy_mode]
}

run "refuses_databases_on_spot_instances" {
  command = plan
  variables {
    worker_pools = { database = { count = 9, taints = ["dedicated=database:NoSchedule"], spot = {} } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_uneven_data_halls" {
  command = plan
  variables {
    worker_pools = { database = { count = 10, taints = ["dedicated=database:NoSchedule"] } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_three_data_hall_without_database_pool" {
  command = plan
  variables {
    worker_pools = { general = { count = 9 } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_too_few_database_nodes" {
  command = plan
  variables {
    worker_pools        = { database = { count = 4, taints = ["dedicated=database:NoSchedule"] } }
    fdb_redundancy_mode = "triple"
  }
  expect_failures = [var.worker_pools]
}

run "refuses_unknown_redundancy_mode" {
  command = plan
  variables {
    fdb_redundancy_mode = "three_datacenters"
  }
  expect_failures = [var.fdb_redundancy_mode]
}

run "refuses_database_pool_without_taint" {
  command = plan
  variables {
    worker_pools = { database = { count = 9 } }
  }
  expect_failures = [var.worker_pools]
}

run "refuses_pods_and_services_in_the_network" {
  command = plan
  variables {
    pod_cidr     = "10.10.0.0/20"
    service_cidr = "10.10.128.0/20"
  }
  expect_failures = [var.pod_cidr, var.service_cidr]
}

run "refuses_existing_network_without_a_subnet_in_each_zone" {
  command = plan
  variables {
    network = { id = "vpc-0123456789abcdef0", subnet_ids = { "us-east-1a" = "subnet-0123456789abcdef0" } }
  }
  expect_failures = [var.network]
}

run "refuses_an_id_that_is_too_long_for_google_cloud" {
  command = plan
  variables {
    cluster_name = "twenty-three-characters"
    region = {
      name            = "sfo1"
      provider_type   = "gcp"
      provider_region = "us-west1"
      zones           = ["us-west1-a", "us-west1-b", "us-west1-c"]
    }
  }
  expect_failures = [var.region]
}
