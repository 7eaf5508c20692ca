# Attributes of the provider that a layer deliberately does not offer, by reason. A block stands for all its attributes.
# What a module omits, the layers above it omit too.

It is the key in `worker_pools`:
  layers: [talos-cluster]
  attributes: [cluster.worker_pool.name]

The only cluster of a stack serves its region:
  layers: [regional-stack]
  attributes: [cluster.ingress, cluster.region_id]

The backups belong to the region that the environment creates:
  layers: [staging, production]
  attributes: [backup.region_id]

The region's `aws_region` decides where buckets are:
  layers: [regional-stack]
  attributes: [backup.cloud_region, cluster.etcd_snapshots.cloud_region, cluster.restore_from.cloud_region]

The region's folder in terraform/regions sets it:
  layers: [dev, trial, staging, production]
  attributes: [region.name, region.provider_type, region.provider_region, region.zones]

The GitOps tree and the plugin depend on the environment's value:
  layers: [dev, trial, staging, production]
  attributes:
    - cluster.name
    - cluster.cloud_integration
    - cluster.control_plane.zones
    - cluster.worker_pool.zones
    - region.ingress_proxy_protocol
    - region.network
    - region.public_ingress
    - region.topology

The plugin issues short-lived credentials instead:
  layers: [dev, trial, staging, production]
  attributes: [cluster.credentials_in_state]

The permissions boundary and the roles depend on the names and regions of buckets:
  layers: [staging, production]
  attributes: [backup.name, backup.replica]

The record follows from `dns_zone`, `dns_record` and `failover`, and the recovery time depends on its health check:
  layers: [staging, production]
  attributes: [region.dns]

Route 53 must reach the ingress, so the gateway admits the clients:
  layers: [staging, production]
  attributes: [region.ingress_allowed_cidrs]

Only Docker has it:
  layers: [trial, staging, production]
  attributes: [region.ports]

It is a disposable cluster on one cloud, with public nodes, a fixed size and no domain:
  layers: [dev, trial]
  attributes:
    - backup
    - cluster.delete_volumes
    - cluster.deletion_protection
    - cluster.digitalocean
    - cluster.etcd_snapshots
    - cluster.gcp
    - cluster.public_endpoint
    - cluster.restore_from
    - cluster.worker_pool.autoscaling
    - cluster.worker_pool.spot
    - region.dns
    - region.ingress_idle_timeout_seconds
    - region.ingress_size_unit
    - region.single_nat_gateway

Docker does not support it:
  layers: [dev]
  attributes:
    - cluster.api_hostname
    - cluster.aws
    - cluster.control_plane.disk_size
    - cluster.control_plane.disk_type
    - cluster.extensions
    - cluster.firewall_rules
    - cluster.kubernetes_api_allowed_cidrs
    - cluster.oidc_issuer_url
    - cluster.registry_credentials
    - cluster.schematic_id
    - cluster.talos_api_allowed_cidrs
    - cluster.worker_pool.disk_size
    - cluster.worker_pool.disk_type
    - cluster.worker_pool.extensions
    - region.ingress_allowed_cidrs
