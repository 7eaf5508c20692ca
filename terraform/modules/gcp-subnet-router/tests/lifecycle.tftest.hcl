# Creates nothing: the providers only validate the resources.

mock_provider "google" {}

variables {
  name            = "production-sfo1"
  network_id      = "projects/example-project/global/networks/example"
  subnet_ids      = { us-west1-a = "projects/example-project/regions/us-west1/subnetworks/example" }
  routes          = ["10.20.0.0/16"]
  oauth_secret    = "tailscale-router"
  advertised_tags = ["tag:subnet-router-production"]
}

run "create" {
  assert {
    condition     = endswith(one(google_project_iam_member.oauth_secret[0].condition).expression, "== 'tailscale-router'")
    error_message = "The routers must read no other secret."
  }
  assert {
    condition     = anytrue([for port in one(google_compute_firewall.this.allow).ports : strcontains(google_compute_instance.this["us-west1-a"].metadata_startup_script, "--relay-server-port=${port}")])
    error_message = "The port of the peer relay must be open."
  }
}

run "plan_without_changes" {
  command = plan
  assert {
    condition     = output.instance_ids["us-west1-a"] != ""
    error_message = "The second plan must not replace resources."
  }
}

run "with_a_secret_on_aws" {
  command = plan
  variables {
    aws = { region = "us-west-2", role_arn = "arn:aws:iam::123456789012:role/router" }
  }
  assert {
    condition     = strcontains(google_compute_instance.this["us-west1-a"].metadata_startup_script, "AWS_ROLE_ARN='${var.aws.role_arn}'")
    error_message = "The routers must assume their role."
  }
  assert {
    condition     = length(google_project_iam_member.oauth_secret) == 0
    error_message = "The routers need no role on Google Cloud."
  }
}
