provider "aws" {
  region = "us-east-1"
}

module "aws_services" {
  source = "../.."

  environment      = "example"
  region           = "nyc1"
  cluster_name     = "example-nyc1"
  account_id       = "123456789012"
  aws_region       = "us-east-1"
  oidc_provider_id = "arn:aws:iam::123456789012:oidc-provider/oidc.example.com"
  autoscaling      = false
}

output "roles" {
  description = "ARNs of the IAM roles for pods, by workload."
  value       = module.aws_services.roles
}
