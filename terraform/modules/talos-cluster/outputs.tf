output "id" {
  description = "ID of the cluster: `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME`."
  value       = inferadb_cluster.this.id
}

output "name" {
  description = "Name of the cluster."
  value       = inferadb_cluster.this.name
}

output "endpoint" {
  description = "URL of the Kubernetes API: `https://ADDRESS:PORT`."
  value       = inferadb_cluster.this.endpoint
}

output "talos_endpoint" {
  description = "Address of the Talos API. It is also the target for the record of `api_hostname`."
  value       = inferadb_cluster.this.talos_endpoint
}

output "nodes" {
  description = "Nodes by name, with role, pool, instance, zone, addresses and versions."
  value       = inferadb_cluster.this.nodes
}

output "anchor_id" {
  description = "ID of the cluster's anchor resource. On AWS, it is the nodes' security group."
  value       = inferadb_cluster.this.anchor_id
}

output "config_contract" {
  description = "Talos version whose config defaults the cluster uses."
  value       = inferadb_cluster.this.config_contract
}

output "cloud_cluster_id" {
  description = "ID of the cluster in the tag `kubernetes.io/cluster/ID`, by which controllers find its objects."
  value       = inferadb_cluster.this.cloud_cluster_id
}

output "oidc_provider_id" {
  description = "ID of the cluster's OIDC provider in its own cloud, or `null` if it has none. On AWS, it is the ARN for the module `pod-role`."
  value       = inferadb_cluster.this.oidc_provider_id
}

output "oidc_issuer_url" {
  description = "URL of the issuer of service-account tokens, or `null` without `cloud_integration`."
  value       = inferadb_cluster.this.oidc_issuer_url
}

output "oidc_documents" {
  description = "Documents that must be public at `oidc_issuer_url`, by path."
  value       = inferadb_cluster.this.oidc_documents
}

output "kubeconfig" {
  description = "Kubeconfig with admin access for one year, or `null` unless `credentials_in_state` is `true`."
  value       = inferadb_cluster.this.kubeconfig
  sensitive   = true
}

output "talosconfig" {
  description = "Talosconfig with admin access for one year, or `null` unless `credentials_in_state` is `true`."
  value       = inferadb_cluster.this.talosconfig
  sensitive   = true
}
