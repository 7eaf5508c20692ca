provider "inferadb" {
  environment = "production"
}

module "platform" {
  source = "../.."

  name       = "nyc1"
  profile    = "production"
  cidr_block = "10.60.0.0/16"
  domain     = "example.com"
  apps       = { hello = {} }

  admin_cidrs          = ["203.0.113.7/32"]
  allowed_client_cidrs = ["0.0.0.0/0"]
  talos_version        = "v1.14.1"
  kubernetes_version   = "1.36.8"

  git_url = "https://github.com/example/deploy.git"
  flux    = { path = "flux/clusters/production-on-gcp" }
}
