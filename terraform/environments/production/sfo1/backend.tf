# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

terraform {
  backend "s3" {
    bucket              = "inferadb-states-production-210987654321-us-west-2"
    key                 = "regions/sfo1/terraform.tfstate"
    region              = "us-west-2"
    allowed_account_ids = ["210987654321"]
    encrypt             = true
    kms_key_id          = "alias/inferadb-states-production-210987654321-us-west-2"
    use_lockfile        = true
  }
}
