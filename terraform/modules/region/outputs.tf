output "id" {
  description = "ID of the region: `ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/NAME`. Clusters and backup stores refer to it. Known during plan."
  value       = inferadb_region.this.id
}

output "name" {
  description = "Name of the region."
  value       = inferadb_region.this.name
}

output "provider_region" {
  description = "The cloud's name of the region."
  value       = inferadb_region.this.provider_region
}

output "account_id" {
  description = "Cloud account of the region."
  value       = inferadb_region.this.account_id
}

output "network_id" {
  description = "ID of the network (the VPC on AWS)."
  value       = inferadb_region.this.network_id
}

output "cidr_block" {
  description = "CIDR block of the network."
  value       = inferadb_region.this.cidr_block
}

output "zones" {
  description = "Availability zones with a subnet."
  value       = inferadb_region.this.zones
}

output "subnet_ids" {
  description = "Subnet IDs by zone."
  value       = inferadb_region.this.subnet_ids
}

output "public_subnet_ids" {
  description = "IDs of the subnets of a private region that can have public addresses, by zone."
  value       = inferadb_region.this.public_subnet_ids
}

output "nat_addresses" {
  description = "Public addresses of the NAT gateways of a private region."
  value       = inferadb_region.this.nat_addresses
}

output "ingress_address" {
  description = "DNS name or IP address of the ingress load balancer."
  value       = inferadb_region.this.ingress_address
}

output "fqdn" {
  description = "Fully qualified name of the first record in `dns`, or `null` without one."
  value       = inferadb_region.this.fqdn
}
