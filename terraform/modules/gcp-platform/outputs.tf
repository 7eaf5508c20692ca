output "cluster_id" {
  description = "As in `platform`."
  value       = module.platform.cluster_id
}

output "region_id" {
  description = "As in `platform`."
  value       = module.platform.region_id
}

output "ingress_address" {
  description = "As in `platform`."
  value       = module.platform.ingress_address
}

output "nodes" {
  description = "As in `platform`."
  value       = module.platform.nodes
}

output "revision" {
  description = "As in `platform`."
  value       = module.platform.revision
}

output "workload_identity" {
  description = "As in `platform`."
  value       = module.platform.workload_identity
}

output "buckets" {
  description = "As in `platform`."
  value       = module.platform.buckets
}
