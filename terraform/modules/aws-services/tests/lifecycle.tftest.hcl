# Creates all resources, then plans again. Needs an AWS account.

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

run "create" {
  assert {
    condition     = keys(output.roles) == ["ebs-csi-driver", "external-secrets"] && output.oidc_issuer_url == null
    error_message = "The smallest cluster on AWS needs only two roles: ${jsonencode(output.roles)}"
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = alltrue([for arn in values(output.roles) : arn != ""])
    error_message = "The second plan must not replace resources."
  }
}

run "publishes_the_issuer_of_another_cloud" {
  command = plan
  variables {
    provider_type  = "gcp"
    oidc_documents = { ".well-known/openid-configuration" = "{}", "openid/v1/jwks" = "{}" }
  }
  assert {
    condition     = output.oidc_issuer_url == "https://inferadb-oidc-123456789012-test-nyc1.s3.us-east-1.amazonaws.com"
    error_message = "The issuer must be known during plan."
  }
}
