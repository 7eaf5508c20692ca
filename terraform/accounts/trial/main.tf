# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

terraform {
  required_version = ">= 1.11"
}

# tflint-ignore: terraform_required_providers
provider "aws" {
  region              = "us-east-1"
  allowed_account_ids = ["123456789012"]

  default_tags {
    tags = { project = "inferadb", "inferadb.com/environment" = "trial" }
  }
}

module "account" {
  source = "../../modules/account"

  environment       = "trial"
  shared_account    = false
  state_regions     = ["us-east-1"]
  drill_regions     = []
  bucket_prefix     = "idb-123456789012"
  delegations       = {}
  incident_email    = "platform-team@inferadb.com"
  activate_cost_tag = false
  budget            = { monthly_limit = 300, emails = ["platform-team@inferadb.com"], urgent_emails = [] }
}

output "name_servers" {
  description = "Name servers of the zone."
  value       = module.account.name_servers
}

output "permissions_boundary" {
  description = "ARN of the policy that limits the environment's IAM roles."
  value       = module.account.permissions_boundary
}

output "ci_roles" {
  description = "ARNs of the roles of CI."
  value       = module.account.ci_roles
}
