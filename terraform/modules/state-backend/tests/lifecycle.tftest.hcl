# Creates all resources, then plans again. Needs an AWS account.

provider "aws" {
  region = "us-east-1"
}

variables {
  bucket = "inferadb-test-terraform-state"
  region = "us-east-1"
}

run "create" {
  assert {
    condition     = jsondecode(aws_s3_bucket_policy.this.policy).Statement[0].Effect == "Deny"
    error_message = "Requests without TLS must be denied: ${aws_s3_bucket_policy.this.policy}"
  }
  assert {
    condition     = aws_s3_bucket_versioning.this.versioning_configuration[0].status == "Enabled"
    error_message = "Versioning must be enabled."
  }
  assert {
    condition     = strcontains(output.backend, "bucket       = \"inferadb-test-terraform-state\"") && strcontains(output.backend, "use_lockfile = true")
    error_message = "The backend must contain the bucket and use locking: ${output.backend}"
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = output.kms_key_arn != ""
    error_message = "The second plan must not replace resources."
  }
}
