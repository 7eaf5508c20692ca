# Attributes of the provider that a layer deliberately does not offer, by reason. A block stands for all its attributes.
# What a module omits, the layers above it omit too.

It is the key in `worker_pools`:
  layers: [talos-cluster]
  attributes: [cluster.worker_pool.name]

Only the provider supports existing machines:
  layers: [talos-cluster]
  attributes: [cluster.metal, cluster.control_plane.machine, cluster.worker_pool.machine]

The cluster and the backups serve their region:
  layers: [environment]
  attributes: [cluster.ingress, cluster.region_id, backup.region_id]

The platform's workloads have disruption budgets:
  layers: [environment]
  attributes: [cluster.health_check]

The home decides where buckets are:
  layers: [environment]
  attributes: [backup.cloud_region, cluster.etcd_snapshots.cloud_region, cluster.restore_from.cloud_region]

The GitOps tree and the plugin depend on the environment's value:
  layers: [environment]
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
  layers: [environment]
  attributes: [cluster.credentials_in_state]

The plan role reads the state, which therefore has no keys on any cloud:
  layers: [environment]
  attributes: [cluster.secrets_in_state]

The region's `backup_replica_region` sets it:
  layers: [environment]
  attributes: [backup.second_region]

The permissions boundary and the roles depend on the names and regions of buckets:
  layers: [environment]
  attributes: [backup.name, backup.replica]

The record follows from `domain`, `dns_record` and `failover`, and the recovery time depends on its health check:
  layers: [environment]
  attributes: [region.dns]

The bucket would also delete the index of a backup that is still needed:
  layers: [environment]
  attributes: [backup.retention_days]

Route 53 must reach the ingress, so the gateway admits the clients:
  layers: [environment]
  attributes: [region.ingress_allowed_cidrs]

Another key sets it, as keys.yaml shows:
  layers: [environment]
  attributes:
    - backup.force_destroy
    - cluster.aws.permissions_boundary
    - cluster.delete_volumes
    - cluster.kubernetes_api_allowed_cidrs
    - cluster.talos_api_allowed_cidrs
    - region.name
    - region.provider_region
    - region.provider_type

The files in patches/ENVIRONMENT/talos set it:
  layers: [environment]
  attributes: [cluster.config_patches, cluster.control_plane.config_patches]

It is a variable of the root, because it is secret or belongs to one destroy:
  layers: [environment]
  attributes: [backup.keep_backups, cluster.digitalocean]

Secrets do not belong into an environment's file, which is in Git:
  layers: [environment]
  attributes: [cluster.config_patches_wo, cluster.control_plane.config_patches_wo, cluster.secrets_wo, cluster.worker_pool.config_patches_wo]
