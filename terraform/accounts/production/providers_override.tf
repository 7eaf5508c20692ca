# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.40" }
  }
}
