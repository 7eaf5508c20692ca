# Invalid values fail during plan.

provider "inferadb" {
  environment = "test"
}

variables {
  name      = "inferadb-test-fdb-backup"
  region_id = "test/aws/us-east-1/nyc1"
}

run "refuses_invalid_bucket_name" {
  command = plan
  variables {
    name = "inferadb.backup"
  }
  expect_failures = [var.name]
}

run "refuses_region_name_as_id" {
  command = plan
  variables {
    region_id = "nyc1"
  }
  expect_failures = [var.region_id]
}

run "refuses_invalid_days" {
  command = plan
  variables {
    noncurrent_days = 0
  }
  expect_failures = [var.noncurrent_days]
}

run "refuses_deletion_before_archiving" {
  command = plan
  variables {
    archive_after_days = 90
    retention_days     = 30
  }
  expect_failures = [var.retention_days]
}

run "refuses_force_destroy_with_deletion_protection" {
  command = plan
  variables {
    deletion_protection = true
    force_destroy       = true
  }
  expect_failures = [var.force_destroy]
}

run "refuses_long_bucket_prefix" {
  command = plan
  variables {
    bucket_prefix = "the-databases-of-our-company"
  }
  expect_failures = [var.bucket_prefix]
}

run "refuses_long_retention" {
  command = plan
  variables {
    retention_days = 36500
  }
  expect_failures = [var.retention_days]
}

run "refuses_replica_in_same_region" {
  command = plan
  variables {
    replica = { provider_region = "us-east-1" }
  }
  expect_failures = [var.replica]
}

run "refuses_replica_with_same_name" {
  command = plan
  variables {
    replica = { provider_region = "us-west-2", name = "inferadb-test-fdb-backup" }
  }
  expect_failures = [var.replica]
}
