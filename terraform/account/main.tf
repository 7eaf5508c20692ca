# Resources that all environments in an AWS account share: the bucket for Terraform states, the DNS zones and the cost allocation
# tag.

provider "aws" {
  region              = var.provider_region
  allowed_account_ids = var.allowed_account_ids

  default_tags {
    tags = { project = "inferadb" }
  }
}

module "state_backend" {
  source = "../modules/state-backend"

  bucket = var.state_bucket
  region = var.provider_region
}

module "zone" {
  source = "../modules/dns"

  zone           = var.zone
  incident_email = var.incident_email
}

# A separate zone, so that permissions for staging do not include production.
module "staging_zone" {
  source = "../modules/dns"

  zone           = "staging.${var.zone}"
  parent         = { zone_id = module.zone.zone_id }
  incident_email = var.incident_email
}

# Budgets can filter by the tag some hours after its activation.
resource "aws_ce_cost_allocation_tag" "environment" {
  count = var.activate_cost_tag ? 1 : 0

  tag_key = "inferadb.com/environment"
  status  = "Active"
}
