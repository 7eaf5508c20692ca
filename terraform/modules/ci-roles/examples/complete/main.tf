provider "aws" {
  region = "us-east-1"
}

module "ci_roles" {
  source = "../.."

  environment    = "example"
  account_id     = "123456789012"
  ci             = { provider = "github", host = "github.com", repository = "acme/infrastructure" }
  state_buckets  = ["inferadb-example-states"]
  state_key_arns = ["arn:aws:kms:us-east-1:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab"]
}

output "arns" {
  description = "ARNs of the roles `plan` and `apply`."
  value       = module.ci_roles.arns
}
