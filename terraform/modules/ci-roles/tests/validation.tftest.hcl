# Invalid values fail during plan.

provider "aws" {
  region = "us-east-1"
}

variables {
  environment    = "test"
  account_id     = "123456789012"
  ci             = { provider = "github", host = "github.com", repository = "acme/infrastructure" }
  state_buckets  = ["inferadb-test-states"]
  state_key_arns = ["arn:aws:kms:us-east-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab"]
}

run "refuses_a_wildcard" {
  command = plan
  variables {
    ci = { provider = "github", host = "github.com", repository = "acme/*" }
  }
  expect_failures = [var.ci]
}
