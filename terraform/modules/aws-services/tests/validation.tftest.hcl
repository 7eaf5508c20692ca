# Invalid values fail during plan.

provider "aws" {
  region = "us-east-1"
}

variables {
  environment      = "test"
  region           = "nyc1"
  cluster_name     = "test-nyc1"
  account_id       = "123456789012"
  aws_region       = "us-east-1"
  oidc_provider_id = "arn:aws:iam::123456789012:oidc-provider/oidc.example.com"
  autoscaling      = false
}

run "refuses_docker" {
  command = plan
  variables {
    provider_type = "docker"
  }
  expect_failures = [var.provider_type]
}
