# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

terraform {
  backend "s3" {
    bucket              = "inferadb-states-production-210987654321-us-east-1"
    key                 = "regions/nyc1/terraform.tfstate"
    region              = "us-east-1"
    allowed_account_ids = ["210987654321"]
    encrypt             = true
    kms_key_id          = "alias/inferadb-states-production-210987654321-us-east-1"
    use_lockfile        = true
  }
}
