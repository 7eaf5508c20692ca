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
    google = {
      source  = "hashicorp/google"
      version = "~> 7.33"
    }
  }
}
