terraform {
  required_version = ">= 1.11"

  # Used by the child modules.
  required_providers {
    # tflint-ignore: terraform_unused_required_providers
    inferadb = {
      source  = "unpublished.invalid/inferadb-deploy/inferadb"
      version = "~> 0.1"
    }
    # tflint-ignore: terraform_unused_required_providers
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.40"
    }
  }
}
