terraform {
  required_version = ">= 1.11"

  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.40"
    }
    inferadb = {
      source  = "unpublished.invalid/inferadb-deploy/inferadb"
      version = "~> 0.1"
    }
  }
}
