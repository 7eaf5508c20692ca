output "roles" {
  description = "ARNs of the IAM roles for pods, by workload."
  value = merge(
    module.workload_roles.arns,
    one(module.observability[*].role_arns),
    { for app, role in module.postgres_roles : "pg-${app}" => role.arn },
    { for app, role in module.volume_roles : "pv-${app}" => role.arn },
    { for queue in module.node_termination_queue : "node-termination-handler" => queue.role_arn },
  )
}

output "oidc_provider_arn" {
  description = "ARN of the cluster's OIDC provider, for the module `pod-role`."
  value       = local.oidc_provider_arn
}

output "oidc_issuer_url" {
  description = "Value for `oidc_issuer_url` of the cluster. It is known before the cluster exists."
  value       = local.oidc_issuer_url
}

output "observability_buckets" {
  description = "Names of the buckets for Loki, Tempo and Thanos, or `null` for none."
  value       = one(module.observability[*].buckets)
}
