# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

terraform {
  required_version = ">= 1.11"
}

# tflint-ignore: terraform_required_providers
provider "aws" {
  region              = "us-east-1"
  allowed_account_ids = ["210987654321"]

  default_tags {
    tags = { project = "inferadb", "inferadb.com/environment" = "production" }
  }
}

module "account" {
  source = "../../modules/account"

  environment       = "production"
  shared_account    = false
  state_regions     = ["us-east-1", "us-west-2"]
  drill_regions     = []
  bucket_prefix     = "inferadb"
  zone              = "inferadb.com"
  delegations       = {}
  incident_email    = "platform-team@inferadb.com"
  security_email    = "platform-team@inferadb.com"
  activate_cost_tag = false
  budget = {
    monthly_limit = 4900
    emails        = ["platform-team@inferadb.com"]
    urgent_emails = ["oncall@inferadb.com"]
  }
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
