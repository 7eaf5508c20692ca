locals {
  environment    = "trial"
  cluster_prefix = "trial"
}
