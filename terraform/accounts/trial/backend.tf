# The first apply creates the bucket and uses a local state. After it, uncomment this block with the values from
# `terraform output -raw backend`, and run `terraform init -migrate-state`.
#
# terraform {
#   backend "s3" {
#     bucket       = ""                             # `state_bucket`
#     key          = "account/terraform.tfstate"
#     region       = "us-east-1"
#     encrypt      = true
#     kms_key_id   = ""                             # ARN of the bucket's KMS key
#     use_lockfile = true
#   }
# }
