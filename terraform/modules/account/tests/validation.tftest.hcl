# Invalid values fail during plan.

provider "aws" {
  region = "us-east-1"
}

variables {
  environment   = "test"
  state_regions = ["us-east-1", "us-west-2"]
  budget        = { monthly_limit = 1000, emails = ["platform@example.com"] }
}

run "refuses_a_delegation_without_a_zone" {
  command = plan
  variables {
    delegations = { "dev.example.com" = ["ns-1.awsdns-00.com"] }
  }
  expect_failures = [var.delegations]
}
