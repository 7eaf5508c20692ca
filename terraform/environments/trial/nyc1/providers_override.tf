# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

terraform {
  required_providers {
    inferadb = { source = "unpublished.invalid/inferadb-deploy/inferadb", version = "~> 0.1" }
    aws      = { source = "hashicorp/aws", version = "~> 6.40" }
  }
}
