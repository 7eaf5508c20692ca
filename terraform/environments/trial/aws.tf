# AWS resources for the workloads: IAM roles for volumes and secrets, and a budget.

provider "aws" {
  # For resources without a region, such as IAM and budgets. All others set their own.
  region              = "us-east-1"
  allowed_account_ids = var.allowed_account_ids

  default_tags {
    tags = {
      project                    = "inferadb"
      "inferadb.com/environment" = local.environment # the budget filters by this tag
    }
  }
}

data "aws_partition" "this" {}

data "aws_caller_identity" "this" {}

locals {
  permissions_boundary = coalesce(
    var.permissions_boundary,
    "arn:${data.aws_partition.this.partition}:iam::${data.aws_caller_identity.this.account_id}:policy/inferadb-${local.environment}-boundary",
  )
}

module "workload_roles" {
  source   = "../../modules/workload-roles"
  for_each = local.regions

  environment          = local.environment
  region               = each.key
  provider_region      = each.value.provider_region
  cluster_name         = "${local.cluster_prefix}-${each.key}"
  oidc_provider_arn    = module.stack[each.key].oidc_provider_id
  permissions_boundary = local.permissions_boundary

  dns_zone    = null
  autoscaling = false
}

module "cost_alerts" {
  source = "../../modules/cost-alerts"

  environment   = local.environment
  monthly_limit = var.costs.monthly_limit
  emails        = var.costs.emails
  urgent_emails = var.costs.urgent_emails
}
