output "region_id" {
  description = "ID of the region."
  value       = local.region.id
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
  value       = local.region.ingress_address
}

output "fqdn" {
  description = "Fully qualified name of the DNS record, or `null` without `dns`."
  value       = local.region.fqdn
}

output "nodes" {
  description = "Nodes by name."
  value       = module.cluster.nodes
}

output "network_id" {
  description = "ID of the network (the VPC on AWS)."
  value       = local.region.network_id

  precondition {
    condition     = local.region.cidr_block == var.cidr_block
    error_message = "`cidr_block` is not the CIDR block of the existing network, which is ${local.region.cidr_block}."
  }
}

output "nat_addresses" {
  description = "Public addresses of the NAT gateways of a private region."
  value       = local.region.nat_addresses
}

output "subnet_ids" {
  description = "Subnet IDs by zone."
  value       = local.region.subnet_ids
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

output "cluster_settings" {
  description = "Data of the cluster's ConfigMap `cluster-settings`, which Flux substitutes in manifests. It has the same keys in every cluster and contains no secrets. The account and the backup bucket may be unknown in the first plan."
  value = merge(
    var.settings,
    {
      CLUSTER_NAME         = var.cluster_name
      DATABASE_ROLE        = try(var.active_region.name, var.region.name) == var.region.name ? "active" : "standby"
      ACTIVE_REGION_DNS    = cidrhost(try(var.active_region.service_cidr, var.service_cidr), 10) # Talos' address for CoreDNS
      ENVIRONMENT          = var.environment
      REGION               = var.region.name
      ACCOUNT_ID           = local.is_on_aws ? local.region.account_id : var.aws_account_id
      AWS_REGION           = local.aws_region == null ? "" : local.aws_region
      PROVIDER_TYPE        = var.region.provider_type
      PROVIDER_REGION      = var.region.provider_region
      AUTOSCALING_GROUPS   = jsonencode(local.autoscaling_groups)
      POD_CIDR             = var.pod_cidr
      DNS_ZONE             = try(var.dns.zone, "localhost")
      DNS_RECORD           = try(var.dns.record, "api")
      ALLOWED_CLIENT_CIDRS = jsonencode(var.allowed_client_cidrs == null ? tolist([var.cidr_block, var.pod_cidr]) : var.allowed_client_cidrs)
      IMAGE_REPOSITORY     = var.image_repository
      FDB_REDUNDANCY_MODE  = var.fdb_redundancy_mode
      FDB_NODES            = tostring(try(var.worker_pools.database.count, 1))
      FDB_NODES_AVAILABLE  = tostring(try(var.worker_pools.database.count - 1, 0))
      FDB_BACKUP_BUCKET    = var.backup == null ? "" : one(module.backup[*].bucket)
      FDB_BACKUP_URL       = var.backup == null ? "" : one(module.backup[*].url)

      FDB_BACKUP_REPLICATED = tostring(local.has_replica)
    },
  )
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
