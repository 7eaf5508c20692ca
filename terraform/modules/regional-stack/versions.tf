terraform {
  required_version = ">= 1.11"

  required_providers {
    # Used by the child modules.
    # tflint-ignore: terraform_unused_required_providers
    inferadb = {
      source  = "unpublished.invalid/inferadb-deploy/inferadb"
      version = "~> 0.1"
    }
  }
}
