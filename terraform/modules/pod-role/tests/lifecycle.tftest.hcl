# Creates all resources, then plans again. Needs an AWS account.

provider "aws" {
  region = "us-east-1"
}

variables {
  name              = "test-backup"
  oidc_provider_arn = "arn:aws:iam::123456789012:oidc-provider/oidc.example.com/demo"
  namespace         = "velero"
  service_account   = "backup"
  policies          = { bucket = "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"Allow\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::example-backups/*\"}]}" }
}

run "create" {
  assert {
    condition = one(jsondecode(aws_iam_role.this.assume_role_policy).Statement).Condition.StringEquals == {
      "oidc.example.com/demo:aud" = "sts.amazonaws.com"
      "oidc.example.com/demo:sub" = "system:serviceaccount:velero:backup"
    }
    error_message = "Only the service account must be able to assume the role."
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = output.arn != ""
    error_message = "The second plan must not replace resources."
  }
}
