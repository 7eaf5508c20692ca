# Generated from environments/dev.yaml by `flux inferadb init dev`. Do not edit.

terraform {
  required_providers {
    inferadb = { source = "unpublished.invalid/inferadb-deploy/inferadb", version = "~> 0.1" }
  }
}
