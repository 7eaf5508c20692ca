output "region_id" {
  description = "ID of the region."
  value       = module.region.id
}

output "cluster_id" {
  description = "ID of the cluster."
  value       = module.cluster.id
}

output "endpoint" {
  description = "URL of the Kubernetes API: `https://ADDRESS:PORT`."
  value       = module.cluster.endpoint
}

output "talos_endpoint" {
  description = "Address of the Talos API. It is also the target for the record of `api_hostname`."
  value       = module.cluster.talos_endpoint
}

output "ingress_address" {
  description = "DNS name or IP address of the ingress load balancer."
  value       = module.region.ingress_address
}

output "fqdn" {
  description = "Fully qualified name of the DNS record, or `null` without `dns`."
  value       = module.region.fqdn
}

output "nodes" {
  description = "Nodes by name."
  value       = module.cluster.nodes
}

output "network_id" {
  description = "ID of the network (the VPC on AWS)."
  value       = module.region.network_id

  precondition {
    condition     = module.region.cidr_block == var.cidr_block
    error_message = "`cidr_block` is not the CIDR block of the existing network, which is ${module.region.cidr_block}."
  }
}

output "nat_addresses" {
  description = "Public addresses of the NAT gateways of a private region."
  value       = module.region.nat_addresses
}

output "subnet_ids" {
  description = "Subnet IDs by zone."
  value       = module.region.subnet_ids
}

output "public_subnet_ids" {
  description = "IDs of the subnets of a private region that can have public addresses, by zone."
  value       = module.region.public_subnet_ids
}

output "cloud_cluster_id" {
  description = "ID of the cluster in the tag `kubernetes.io/cluster/ID`, by which controllers find its objects."
  value       = module.cluster.cloud_cluster_id
}

output "oidc_provider_id" {
  description = "ID of the cluster's OIDC provider in its own cloud, or `null` if it has none. On AWS, it is the ARN for the module `pod-role`."
  value       = module.cluster.oidc_provider_id
}

output "oidc_issuer_url" {
  description = "URL of the issuer of service-account tokens, or `null` without `cloud_integration`."
  value       = module.cluster.oidc_issuer_url
}

output "oidc_documents" {
  description = "Documents that must be public at `oidc_issuer_url`, by path."
  value       = module.cluster.oidc_documents
}

output "backup_url" {
  description = "Backup URL for `fdbbackup start -d`, or `null` without `backup`."
  value       = one(module.backup[*].url)
}

output "backup_bucket" {
  description = "Name of the backup bucket, or `null` without `backup`."
  value       = one(module.backup[*].bucket)
}

output "backup_host" {
  description = "Host name of the backup bucket, or `null` without `backup`."
  value       = one(module.backup[*].host)
}

output "kubeconfig" {
  description = "Kubeconfig with admin access for one year, or `null` unless `credentials_in_state` is `true`."
  value       = module.cluster.kubeconfig
  sensitive   = true
}

output "talosconfig" {
  description = "Talosconfig with admin access for one year, or `null` unless `credentials_in_state` is `true`."
  value       = module.cluster.talosconfig
  sensitive   = true
}
