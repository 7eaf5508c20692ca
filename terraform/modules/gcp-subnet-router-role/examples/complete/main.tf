provider "aws" {
  region = "us-east-1"
}

module "gcp_subnet_router_role" {
  source = "../.."

  name               = "production-sfo1"
  service_account_id = "104857600123456789012"
  oauth_secret       = "inferadb/production/tailscale-router"
  aws_region         = "us-west-2"
}
