output "state_buckets" {
  description = "Names of the buckets for states, by AWS region. The KMS key of each has the alias `alias/BUCKET`."
  value       = { for region, backend in module.state_backend : region => backend.bucket }
}

output "name_servers" {
  description = "Name servers of the zone. Enter them at the domain's registrar, or in `delegations` of the parent zone's account."
  value       = one(module.zone[*].name_servers)
}

output "permissions_boundary" {
  description = "ARN of the policy that limits the environment's IAM roles."
  value       = aws_iam_policy.boundary.arn
}

output "ci_roles" {
  description = "ARNs of the roles `plan` and `apply`, or `null` without `ci`."
  value       = one(module.ci_roles[*].arns)
}
