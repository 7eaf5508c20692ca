# Creates nothing: the providers only validate the resources.

mock_provider "aws" {}

mock_provider "google" {}

variables {
  name            = "production-sfo1"
  network_id      = "projects/example-project/global/networks/example"
  subnet_ids      = { us-west1-a = "projects/example-project/regions/us-west1/subnetworks/example" }
  routes          = ["10.20.0.0/16"]
  auth_key_secret = "inferadb/production/tailscale-router"
  aws_region      = "us-west-2"
  advertised_tags = ["tag:subnet-router-production"]
}

run "create" {
  assert {
    condition     = one(jsondecode(aws_iam_role.this.assume_role_policy).Statement).Condition.StringEquals["accounts.google.com:sub"] == google_service_account.this.unique_id
    error_message = "Without this condition, every Google account could assume the role."
  }
  assert {
    condition     = strcontains(google_compute_instance.this["us-west1-a"].metadata_startup_script, "AWS_ROLE_ARN='${aws_iam_role.this.arn}'")
    error_message = "The routers must assume their role."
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
