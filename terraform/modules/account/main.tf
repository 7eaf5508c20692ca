# What an environment needs in its AWS account before its first apply, and what outlives it.

data "aws_partition" "this" {}

data "aws_caller_identity" "this" {}

locals {
  state_bucket_prefix = "inferadb-states-${var.environment}-${data.aws_caller_identity.this.account_id}"
}

# A region's state is in its own AWS region, so that Terraform works there while another is down
# (docs/architecture-decisions/environments.md).
module "state_backend" {
  source   = "../state-backend"
  for_each = var.state_regions

  bucket = "${local.state_bucket_prefix}-${each.key}"
  region = each.key
}

module "zone" {
  source = "../dns"
  count  = var.zone == null ? 0 : 1

  zone           = var.zone
  incident_email = var.incident_email
}

resource "aws_route53_record" "delegation" {
  for_each = var.delegations

  zone_id = module.zone[0].zone_id
  name    = each.key
  type    = "NS"
  ttl     = 172800
  records = each.value
}

# Budgets can filter by the tag some hours after its activation.
resource "aws_ce_cost_allocation_tag" "environment" {
  count = var.activate_cost_tag ? 1 : 0

  tag_key = "inferadb.com/environment"
  status  = "Active"
}

module "budget" {
  source = "../cost-alerts"
  count  = var.budget == null ? 0 : 1

  environment   = var.environment
  monthly_limit = var.budget.monthly_limit
  emails        = var.budget.emails
  urgent_emails = var.budget.urgent_emails
}

module "issuer_alerts" {
  source = "../issuer-alerts"
  count  = var.security_email == null ? 0 : 1

  environment = var.environment
  regions     = var.state_regions
  email       = var.security_email
}

module "ci_roles" {
  source = "../ci-roles"
  count  = var.ci == null ? 0 : 1

  environment    = var.environment
  account_id     = data.aws_caller_identity.this.account_id
  ci             = var.ci
  state_buckets  = [for backend in module.state_backend : backend.bucket]
  state_key_arns = [for backend in module.state_backend : backend.kms_key_arn]
  bucket_prefix  = var.bucket_prefix
  zone_id        = one(module.zone[*].zone_id)
  drill_regions  = var.drill_regions
}

# Every role of the environment carries it, so Terraform cannot create a role that is more powerful.
resource "aws_iam_policy" "boundary" {
  name        = "inferadb-${var.environment}-boundary"
  description = "Limits the roles of nodes, pods, backup replication and subnet routers"

  policy = templatefile("${path.module}/permissions-boundary.json.tftpl", {
    partition     = data.aws_partition.this.partition
    account       = data.aws_caller_identity.this.account_id
    environment   = var.environment
    bucket_prefix = var.bucket_prefix
    state_bucket  = "${local.state_bucket_prefix}-*"
    zone          = coalesce(var.zone, "*")
  })
}

data "aws_iam_roles" "markers" {
  path_prefix = "/inferadb/environments/"
}

# Records that the environment uses this account. Unlike policies, Terraform can list roles. Nobody can assume this one.
resource "aws_iam_role" "marker" {
  name        = "inferadb-${var.environment}-account"
  path        = data.aws_iam_roles.markers.path_prefix
  description = "Marks the AWS account of the environment ${var.environment}"

  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Deny", Action = "sts:AssumeRole", Principal = { AWS = "*" } }]
  })

  lifecycle {
    precondition {
      condition     = var.shared_account || length(setsubtract(data.aws_iam_roles.markers.names, ["inferadb-${var.environment}-account"])) == 0
      error_message = "This AWS account already has another environment: it has the IAM role ${join(", ", setsubtract(data.aws_iam_roles.markers.names, ["inferadb-${var.environment}-account"]))}. If you have destroyed that environment, its state buckets and this role are left: follow https://github.com/inferadb/deploy/blob/main/terraform/accounts/README.md#destroy. Otherwise, use one account for each environment, so that a foothold in one cannot reach the other. To accept that risk, set `shared_account` for both."
    }
  }
}
