settings:
  components: [monitoring, policies, rate-limits, foundationdb, inferadb]
  costs: { monthly_limit: 300 }
  image_tags: { engine: a31e3c3, control: 1f3c7a2, dashboard: 42ef251 }
  replicas:
    engine: { min: 1, max: 1 }
    control: { min: 1, max: 1 }
    dashboard: 1
  database: { redundancy: single, volume_size: 8Gi }
  talos_version: v1.14.1
  kubernetes_version: 1.36.8

network_number: 6
# The ingress load balancer only forwards to workers, so two nodes are the minimum.
region:
  control_plane: { count: 1 }
  worker_pools:
    general: { count: 1 }

machine_types:
  aws: { control_plane: t3.medium, general: t3.xlarge }
  digitalocean: { control_plane: s-2vcpu-4gb, general: s-4vcpu-8gb }
  gcp: { control_plane: e2-medium, general: e2-standard-4 }
