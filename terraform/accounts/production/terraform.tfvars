# Create account.auto.tfvars next to this file, which Git ignores, with the values of your account:
#
#   allowed_account_ids = ["123456789012"]
#   state_bucket        = "example-production-states"
#   zone                = "example.com"
#   delegations         = { "staging.example.com" = ["NAME_SERVER", …] }

environment = "production"
zone        = "inferadb.com"
