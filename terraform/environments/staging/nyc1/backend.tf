# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

terraform {
  backend "s3" {
    bucket              = "inferadb-states-staging-123456789012-us-east-1"
    key                 = "regions/nyc1/terraform.tfstate"
    region              = "us-east-1"
    allowed_account_ids = ["123456789012"]
    encrypt             = true
    kms_key_id          = "alias/inferadb-states-staging-123456789012-us-east-1"
    use_lockfile        = true
  }
}
