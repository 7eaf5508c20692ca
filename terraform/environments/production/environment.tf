# Names of the environment. Staging and production also differ in backend.tf, gcp.tf, regions.tf and *.tfvars.

locals {
  environment    = "production"
  cluster_prefix = "prod"
}
