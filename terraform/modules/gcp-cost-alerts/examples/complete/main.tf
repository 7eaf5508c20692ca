provider "google" {
  project = "example-project"
}

module "gcp_cost_alerts" {
  source = "../.."

  environment     = "production"
  billing_account = "012345-6789AB-CDEF01"
  monthly_limit   = 2450
  emails          = ["platform-team@example.com"]
}
