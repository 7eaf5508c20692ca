provider "google" {
  project = "example-project"
}

module "gcp_subnet_router" {
  source = "../.."

  name            = "production-sfo1"
  network_id      = "projects/example-project/global/networks/example"
  subnet_ids      = { us-west1-a = "projects/example-project/regions/us-west1/subnetworks/example" }
  routes          = ["10.20.0.0/16"]
  oauth_secret    = "tailscale-router"
  advertised_tags = ["tag:subnet-router-production"]
}
