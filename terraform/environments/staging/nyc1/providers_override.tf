# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

terraform {
  required_providers {
    inferadb = { source = "unpublished.invalid/inferadb-deploy/inferadb", version = "~> 0.1" }
    aws      = { source = "hashicorp/aws", version = "~> 6.40" }
  }
}
