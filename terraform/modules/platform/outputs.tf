output "cluster_id" {
  description = "ID of the cluster, with which you get a kubeconfig."
  value       = module.cluster.id
}

output "region_id" {
  description = "ID of the region, for further clusters and buckets."
  value       = module.region.id
}

output "ingress_address" {
  description = "Address of the ingress load balancer, for the DNS records of your apps. It is known before the cluster exists."
  value       = module.region.ingress_address
}

output "nodes" {
  description = "Nodes by name, as in the module `talos-cluster`."
  value       = module.cluster.nodes
}

output "revision" {
  description = "The commit from which Flux syncs the cluster's folder. It is known to other resources once that revision is ready."
  value       = inferadb_flux.this.revision
}

output "workload_identity" {
  description = "What modules such as `pod-role` need to give pods a role. On Google Cloud, `oidc_provider_arn` is the name of the identity provider."
  value = {
    environment       = local.environment
    region            = var.name
    provider_region   = module.region.provider_region
    cluster_name      = module.cluster.name
    account_id        = module.region.account_id
    bucket_prefix     = local.bucket_prefix
    oidc_provider_arn = module.cluster.oidc_provider_id
  }
}

output "buckets" {
  description = "Names of the buckets with backups, by what they contain."
  value       = { for suffix, bucket in module.bucket : suffix => bucket.bucket }
}
