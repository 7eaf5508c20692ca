# Creates all resources, then plans again. Needs an AWS account.

provider "aws" {
  region = "us-east-1"
}

variables {
  environment       = "test"
  region            = "nyc1"
  provider_region   = "us-east-1"
  cluster_name      = "demo"
  oidc_provider_arn = "arn:aws:iam::123456789012:oidc-provider/oidc.example.com"
}

run "create" {
  assert {
    condition     = toset(one(jsondecode(aws_sqs_queue_policy.this.policy).Statement).Condition.ArnEquals["aws:SourceArn"]) == toset([for rule in aws_cloudwatch_event_rule.this : rule.arn])
    error_message = "Only the rules must be able to send messages."
  }
  assert {
    condition     = alltrue([for event, rule in aws_cloudwatch_event_rule.this : aws_cloudwatch_event_target.this[event].rule == rule.name && aws_cloudwatch_event_target.this[event].arn == aws_sqs_queue.this.arn])
    error_message = "Each rule must send its events to the queue."
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = output.queue_url != "" && output.role_arn != ""
    error_message = "The second plan must not replace resources."
  }
}
