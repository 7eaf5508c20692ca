provider "aws" {
  region = "us-east-1"
}

variables {
  name               = "test-module"
  service_account_id = "104857600123456789012"
  oauth_secret       = "inferadb/production/tailscale-router"
  aws_region         = "us-west-2"
}

run "create" {
  assert {
    condition     = one(jsondecode(aws_iam_role.this.assume_role_policy).Statement).Condition.StringEquals["accounts.google.com:sub"] == var.service_account_id
    error_message = "Without this condition, every Google account could assume the role."
  }
}

run "plan_without_changes" {
  command = plan
}
