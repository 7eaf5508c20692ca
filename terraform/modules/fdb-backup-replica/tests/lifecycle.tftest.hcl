# Creates all resources, then plans again. Needs an AWS account.

provider "aws" {
  region = "us-west-2"
}

variables {
  name              = "inferadb-test-nyc1-fdb-backup-replica-usw2"
  source_account_id = "210987654321"
}

run "create" {
  assert {
    condition = alltrue(flatten([
      for statement in jsondecode(aws_s3_bucket_policy.this.policy).Statement :
      [for action in statement.Action : can(regex("^s3:(Get|List|Replicate)", action))] if statement.Effect == "Allow"
    ]))
    error_message = "Other accounts must only read and replicate: ${aws_s3_bucket_policy.this.policy}"
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = aws_s3_bucket.this.arn != ""
    error_message = "The second plan must not replace resources."
  }
}

run "locks_out_a_lost_account" {
  command = plan
  variables {
    source_account_id  = null
    reader_account_ids = ["111111111111"]
  }
  assert {
    condition     = regexall("[0-9]{12}", aws_s3_bucket_policy.this.policy) == tolist(["111111111111"])
    error_message = "Only the new account must have access: ${aws_s3_bucket_policy.this.policy}"
  }
}
