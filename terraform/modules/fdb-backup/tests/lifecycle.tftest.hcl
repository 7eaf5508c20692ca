# Creates, updates and destroys the resources. Needs a cloud. Set `TF_VAR_cidr_block` to a free CIDR block.

provider "inferadb" {
  environment = "test"
}

run "region" {
  module {
    source = "../region"
  }
  variables {
    name = "nyc1"
  }
}

run "create" {
  variables {
    region_id = run.region.id
  }
  assert {
    condition     = output.id == "test/aws/us-east-1/nyc1/inferadb-test-nyc1-fdb-backup" && output.replica_bucket == null
    error_message = "Unexpected ID: ${output.id}"
  }
  assert {
    condition     = startswith(output.url, "blobstore://@${output.host}/") && strcontains(output.url, "bucket=${output.bucket}")
    error_message = "Unexpected backup URL: ${output.url}"
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  variables {
    region_id = run.region.id
  }
  assert {
    condition     = output.url != "" && output.bucket == "inferadb-test-nyc1-fdb-backup"
    error_message = "The second plan must not replace resources."
  }
}

run "add_replica" {
  variables {
    region_id          = run.region.id
    noncurrent_days    = 14
    archive_after_days = 30
    replica            = { provider_region = "us-west-2" }
  }
  assert {
    condition     = output.replica_bucket == "inferadb-test-nyc1-fdb-backup-replica"
    error_message = "The replica is missing: ${jsonencode(output.replica_bucket)}"
  }
}
