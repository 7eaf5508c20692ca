output "regions" {
  description = "IDs, addresses and nodes by region."
  value = {
    for name, stack in module.stack : name => {
      region_id       = stack.region_id
      cluster_id      = stack.cluster_id
      endpoint        = stack.endpoint
      talos_endpoint  = stack.talos_endpoint
      ingress_address = stack.ingress_address
      nodes           = { for name, node in stack.nodes : name => { pool = node.pool, zone = node.zone, instance_id = node.instance_id } }
    }
  }
}

output "cluster_settings" {
  description = "Data of the ConfigMap `cluster-settings` by region, which Flux substitutes in manifests. Show it with `terraform output -json cluster_settings`."
  value       = { for name, stack in module.stack : name => stack.cluster_settings }
}

output "cluster_address" {
  description = "Data of the ConfigMap `cluster-address` by region: the name of the ingress load balancer. It overrides `cluster_settings`, and is only known after the apply."
  value = {
    for name, stack in module.stack : name => regex("^(?P<DNS_RECORD>[^.]+)\\.(?P<DNS_ZONE>.+)$", lower(stack.ingress_address))
  }
}

output "oidc_documents" {
  description = "Documents that you must publish at `oidc_issuer_url`, by region and path. Only for regions that set it."
  value       = { for name, stack in module.stack : name => stack.oidc_documents if var.regions[name].oidc_issuer_url != null }
}
