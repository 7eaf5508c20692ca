# What an environment needs in its AWS account before its first apply, and what outlives it.

provider "aws" {
  region              = var.provider_region
  allowed_account_ids = var.allowed_account_ids

  default_tags {
    tags = {
      project                    = "inferadb"
      "inferadb.com/environment" = var.environment
    }
  }
}

module "state_backend" {
  source = "../../modules/state-backend"

  bucket = var.state_bucket
  region = var.provider_region
}

module "zone" {
  source = "../../modules/dns"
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
