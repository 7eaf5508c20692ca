output "regions" {
  description = "IDs, addresses and nodes by region."
  value = {
    for name, stack in module.stack : name => {
      region_id       = stack.region_id
      cluster_id      = stack.cluster_id
      endpoint        = stack.endpoint
      talos_endpoint  = stack.talos_endpoint
      ingress_address = stack.ingress_address
      nat_addresses   = stack.nat_addresses
      fqdn            = stack.fqdn
      backup_url      = stack.backup_url
      nodes           = { for name, node in stack.nodes : name => { pool = node.pool, zone = node.zone, instance_id = node.instance_id } }
    }
  }
}

output "cluster_settings" {
  description = "Data of the ConfigMap `cluster-settings` by region, which Flux substitutes in manifests. Show it with `terraform output -json cluster_settings`."
  value       = { for name, stack in module.stack : name => stack.cluster_settings }
}

output "roles" {
  description = "ARNs of the IAM roles for pods, by region and workload."
  value = {
    for name, roles in module.workload_roles : name => merge(
      roles.arns,
      module.observability[name].role_arns,
      { for key, queue in module.node_termination_queue : "node-termination-handler" => queue.role_arn if key == name },
    )
  }
}

output "oidc_provider_arn" {
  description = "ARN of the cluster's OIDC provider by region, for the module `pod-role`."
  value       = local.oidc_provider_arns
}

output "oidc_issuer_url" {
  description = "URL of the issuer of service-account tokens by region."
  value       = { for name, stack in module.stack : name => stack.oidc_issuer_url }
}

output "oidc_documents" {
  description = "Documents that you must publish at `oidc_issuer_url`, by region and path. Only for regions that set it."
  value       = { for name, stack in module.stack : name => stack.oidc_documents if local.region_values[name].oidc_issuer_url != null }
}

output "observability_buckets" {
  description = "Names of the buckets for Loki, Tempo and Thanos by region."
  value       = { for name, storage in module.observability : name => storage.buckets }
}
