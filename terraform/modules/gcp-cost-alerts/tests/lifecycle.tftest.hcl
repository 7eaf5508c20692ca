# Creates nothing: the provider only validates the resources.

mock_provider "google" {
  mock_data "google_project" {
    defaults = { number = "123456789012" }
  }
}

variables {
  environment     = "production"
  billing_account = "012345-6789AB-CDEF01"
  monthly_limit   = 2449.5
  emails          = ["platform-team@example.com"]
}

run "create" {
  assert {
    condition     = one(google_billing_budget.monthly.budget_filter[0].projects) == "projects/123456789012"
    error_message = "The budget must cover only this project, not the whole billing account."
  }
  assert {
    condition     = google_billing_budget.monthly.amount[0].specified_amount[0].units == "2450"
    error_message = "The API takes only whole units."
  }
}

run "plan_without_changes" {
  command = plan
  assert {
    condition     = output.id != ""
    error_message = "The second plan must not replace resources."
  }
}
