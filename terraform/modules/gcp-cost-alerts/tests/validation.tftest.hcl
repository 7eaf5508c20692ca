# Invalid values fail during plan.

mock_provider "google" {}

variables {
  environment     = "production"
  billing_account = "012345-6789AB-CDEF01"
  monthly_limit   = 2449.5
  emails          = ["platform-team@example.com"]
}

run "refuses_invalid_values" {
  command = plan
  variables {
    billing_account = "billingAccounts/012345-6789AB-CDEF01"
    monthly_limit   = 0
    emails          = []
  }
  expect_failures = [var.billing_account, var.monthly_limit, var.emails]
}
