# Creates all resources, then plans again. Needs an AWS account.

provider "aws" {
  region = "us-east-1"
}

variables {
  environment   = "test"
  monthly_limit = 2000
  emails        = ["platform-team@inferadb.com"]
  urgent_emails = ["oncall@inferadb.com"]
}

run "create" {
  assert {
    condition     = one(aws_budgets_budget.monthly.cost_filter).values == tolist(["user:inferadb.com/environment$test"])
    error_message = "The budget must filter by the environment's tag: ${jsonencode(aws_budgets_budget.monthly.cost_filter)}"
  }
  assert {
    condition     = { for it in aws_budgets_budget.monthly.notification : it.notification_type => it.threshold } == { ACTUAL = 100, FORECASTED = 80 }
    error_message = "Notifications must be sent at a forecast of 80% and at costs of 100%."
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = output.budget_arn != ""
    error_message = "The second plan must not replace resources."
  }
}

run "change_limit_subscribers_and_tags" {
  variables {
    monthly_limit = 3000
    urgent_emails = []
    tags          = { team = "platform" }
  }
  assert {
    condition     = tonumber(aws_budgets_budget.monthly.limit_amount) == 3000 && aws_budgets_budget.monthly.tags_all["team"] == "platform"
    error_message = "The limit and the tags must change."
  }
  assert {
    condition     = alltrue([for it in aws_budgets_budget.monthly.notification : it.subscriber_email_addresses == toset(var.emails)])
    error_message = "The urgent addresses must be removed: ${jsonencode(aws_budgets_budget.monthly.notification)}"
  }
}

run "activate_tag" {
  # Only a plan: the cleanup would deactivate the tag for all budgets of the account.
  command = plan
  variables {
    activate_tag = true
  }
  assert {
    condition     = one(aws_ce_cost_allocation_tag.this).status == "Active"
    error_message = "The tag must be activated."
  }
}
