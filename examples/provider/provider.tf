terraform {
  required_providers {
    inferadb = {
      source  = "unpublished.invalid/inferadb-deploy/inferadb"
      version = "~> 0.1"
    }
  }
}

provider "inferadb" {
  environment         = "production" # part of names and tags
  allowed_account_ids = ["123456789012"]
  default_tags        = { team = "platform" }

  # Optional. Without a profile, the provider looks for credentials like the AWS CLI.
  aws {
    profile = "production"
  }
}
