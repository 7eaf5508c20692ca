# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.40" }
  }
}
