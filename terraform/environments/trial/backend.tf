# Uncomment this block before the first apply, with the values from `terraform -chdir=../../accounts/trial output -raw backend`.
# Without it, the state, which contains the clusters' secrets, is a local file. To move an existing state, run
# `terraform init -migrate-state`.
#
# terraform {
#   backend "s3" {
#     bucket       = ""                             # `state_bucket` in terraform/accounts/trial
#     key          = "trial/terraform.tfstate"
#     region       = ""                             # region of the bucket
#     encrypt      = true
#     kms_key_id   = ""                             # ARN of the bucket's KMS key
#     use_lockfile = true                           # prevents concurrent changes
#   }
# }
