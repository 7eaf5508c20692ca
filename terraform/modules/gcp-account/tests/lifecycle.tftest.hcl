# Creates nothing: the provider only validates the resources.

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

run "create" {
  variables {
    delegations = { "staging.example.com" = ["ns-cloud-b1.googledomains.com"] }
  }
  assert {
    condition     = output.state_buckets["us-west1"] == "inferadb-states-production-123456789012-us-west1"
    error_message = "The generated backends have these names."
  }
  assert {
    condition     = alltrue([for binding in data.google_iam_policy.states.binding : binding.members == toset(["projectOwner:example-project"])])
    error_message = "Viewers and editors must not read the states."
  }
  assert {
    condition     = one(google_dns_record_set.delegation["staging.example.com"].rrdatas) == "ns-cloud-b1.googledomains.com."
    error_message = "Cloud DNS needs names that end with a dot."
  }
}

run "plan_without_changes" {
  command = plan
  variables {
    delegations = { "staging.example.com" = ["ns-cloud-b1.googledomains.com."] }
  }
}
