# Invalid values fail during plan.

provider "inferadb" {
  environment = "test"
}

variables {
  name       = "nyc1"
  cidr_block = "10.10.0.0/16"
}

run "refuses_invalid_name" {
  command = plan
  variables {
    name = "NYC_1"
  }
  expect_failures = [var.name]
}

run "refuses_address_as_cidr_block" {
  command = plan
  variables {
    cidr_block = "10.10.0.0"
  }
  expect_failures = [var.cidr_block]
}

run "refuses_small_cidr_block" {
  command = plan
  variables {
    cidr_block = "10.10.0.0/24"
  }
  expect_failures = [var.cidr_block]
}

run "refuses_duplicate_zones" {
  command = plan
  variables {
    zones = ["us-east-1a", "us-east-1a"]
  }
  expect_failures = [var.zones]
}

run "refuses_address_without_prefix" {
  command = plan
  variables {
    ingress_allowed_cidrs = ["203.0.113.7"]
  }
  expect_failures = [var.ingress_allowed_cidrs]
}

run "refuses_invalid_failover" {
  command = plan
  variables {
    dns = [{ zone = "inferadb.com", record = "api" }, { zone = "inferadb.com", failover = "primary", health_check = {} }]
  }
  expect_failures = [var.dns]
}

run "refuses_primary_without_health_check" {
  command = plan
  variables {
    dns = [{ zone = "inferadb.com", record = "api" }, { zone = "inferadb.com", failover = "PRIMARY" }]
  }
  expect_failures = [var.dns]
}

run "refuses_invalid_request_interval" {
  command = plan
  variables {
    dns = [{ zone = "inferadb.com", record = "api" }, { zone = "inferadb.com", health_check = { request_interval = 20 } }]
  }
  expect_failures = [var.dns]
}

run "refuses_cidr_block_with_existing_network" {
  command = plan
  variables {
    network = { id = "vpc-0123456789abcdef0", subnet_ids = { "us-east-1a" = "subnet-0123456789abcdef0" } }
  }
  expect_failures = [var.cidr_block]
}
