terraform {
  required_version = ">= 1.11"

  required_providers {
    inferadb = {
      source  = "unpublished.invalid/inferadb-deploy/inferadb"
      version = "~> 0.1"
    }
  }
}
