output "backend" {
  description = "Backend configuration for each `backend.tf`. Show it with `terraform output -raw backend`."
  value       = module.state_backend.backend
}

output "name_servers" {
  description = "Name servers of the zone. Enter them at the domain's registrar, or in `delegations` of the parent zone's account."
  value       = one(module.zone[*].name_servers)
}

output "permissions_boundary" {
  description = "ARN of the policy that limits the environment's IAM roles."
  value       = aws_iam_policy.boundary.arn
}
