# Names of the environment. Staging and production also differ in backend.tf, gcp.tf, regions.tf and *.tfvars.

locals {
  environment    = "staging"
  cluster_prefix = "staging"
}
