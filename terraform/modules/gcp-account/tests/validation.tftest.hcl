# Invalid values fail during plan.

mock_provider "google" {
  mock_resource "google_secret_manager_secret" {
    defaults = { name = "projects/123456789012/secrets/inferadb-environment-production" }
  }
  mock_data "google_secret_manager_secrets" {
    defaults = { secrets = [] }
  }
  mock_data "google_iam_policy" {
    defaults = { policy_data = "{}" }
  }
}

variables {
  project        = "example-project"
  environment    = "production"
  project_number = "123456789012"
  state_regions  = ["us-east4", "us-west1"]
  backup_regions = ["nyc1", "sfo1"]
  zone           = "example.com"
  incident_email = "security@example.com"
}

run "refuses_invalid_values" {
  command = plan
  variables {
    project_number = "example-project"
    backup_regions = ["too-long-for-an-account"]
    delegations    = { "example.org" = ["ns.example.org"] }
  }
  expect_failures = [var.project_number, var.backup_regions, var.delegations]
}

run "refuses_the_number_of_another_project" {
  variables {
    project_number = "1"
  }
  expect_failures = [google_secret_manager_secret.marker]
}
