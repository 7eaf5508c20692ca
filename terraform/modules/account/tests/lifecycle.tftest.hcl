# Creates all resources, then plans again. Needs an AWS account.

provider "aws" {
  region = "us-east-1"
}

variables {
  environment   = "test"
  state_regions = ["us-east-1", "us-west-2"]
  budget        = { monthly_limit = 1000, emails = ["platform@example.com"] }
}

run "create" {
  assert {
    condition     = strcontains(module.state_backend["us-west-2"].kms_key_arn, ":us-west-2:")
    error_message = "A state's key must be in the region of its bucket."
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = output.permissions_boundary != ""
    error_message = "The second plan must not replace resources."
  }
}
