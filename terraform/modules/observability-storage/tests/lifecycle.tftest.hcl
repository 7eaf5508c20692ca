# Creates all resources, then plans again. Needs an AWS account.

provider "aws" {
  region = "us-east-1"
}

variables {
  environment       = "test"
  region            = "nyc1"
  oidc_provider_arn = "arn:aws:iam::123456789012:oidc-provider/oidc.example.com"
}

run "create" {
  assert {
    condition     = output.buckets == { loki = "inferadb-test-nyc1-loki", tempo = "inferadb-test-nyc1-tempo", thanos = "inferadb-test-nyc1-thanos" }
    error_message = "Each store must have a bucket: ${jsonencode(output.buckets)}"
  }
  assert {
    condition     = keys(output.role_arns) == keys(output.buckets)
    error_message = "Each store must have a role."
  }
}

run "has_retention_margin_and_requires_tls" {
  command = plan
  assert {
    condition     = alltrue([for store, rules in aws_s3_bucket_lifecycle_configuration.this : one(rules.rule).expiration[0].days > var.stores[store].retention_days])
    error_message = "Buckets must keep objects longer than their stores."
  }
  assert {
    condition     = alltrue([for policy in values(aws_s3_bucket_policy.this) : jsondecode(policy.policy).Statement[0].Effect == "Deny"])
    error_message = "Requests without TLS must be denied."
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = output.role_arns["loki"] != "" && aws_s3_bucket.this["loki"].id != ""
    error_message = "The second plan must not replace resources."
  }
}

run "change_prefix_and_allow_deletion" {
  variables {
    bucket_prefix = "acme"
    force_destroy = true
  }
  assert {
    condition     = output.buckets["loki"] == "acme-test-nyc1-loki" && alltrue([for bucket in values(aws_s3_bucket.this) : bucket.force_destroy])
    error_message = "All buckets must have the prefix and allow deletion: ${jsonencode(output.buckets)}"
  }
}
