# Invalid values fail during plan.

provider "aws" {
  region = "us-east-1"
}

variables {
  name               = "production-sfo1"
  service_account_id = "104857600123456789012"
  oauth_secret       = "inferadb/production/tailscale-router"
  aws_region         = "us-west-2"
}

run "refuses_a_region_of_google" {
  command = plan
  variables {
    aws_region = "us-west1"
  }
  expect_failures = [var.aws_region]
}
