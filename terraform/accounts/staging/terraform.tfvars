# Create account.auto.tfvars next to this file, which Git ignores, with the values of your account:
#
#   allowed_account_ids = ["123456789012"]
#   state_bucket        = "example-staging-states"
#   zone                = "staging.example.com"

environment = "staging"
zone        = "staging.inferadb.com"
