provider "aws" {
  region = "us-east-1"
}

module "account" {
  source = "../.."

  environment   = "example"
  state_regions = ["us-east-1", "us-west-2"]
  budget        = { monthly_limit = 1000, emails = ["platform@example.com"] }
}

output "state_buckets" {
  description = "Names of the buckets for states, by AWS region. The KMS key of each has the alias `alias/BUCKET`."
  value       = module.account.state_buckets
}
