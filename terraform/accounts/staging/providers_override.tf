# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.40" }
  }
}
