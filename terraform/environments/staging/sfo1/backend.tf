# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

terraform {
  backend "s3" {
    bucket              = "inferadb-states-staging-123456789012-us-west-2"
    key                 = "drills/sfo1/terraform.tfstate"
    region              = "us-west-2"
    allowed_account_ids = ["123456789012"]
    encrypt             = true
    kms_key_id          = "alias/inferadb-states-staging-123456789012-us-west-2"
    use_lockfile        = true
  }
}
