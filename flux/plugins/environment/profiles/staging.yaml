settings:
  components:
    [monitoring, dashboards, logs, traces, long-term-metrics, network-flows, costs, canaries, policies, scans, rate-limits,
      tailscale, foundationdb, inferadb]
  costs: { monthly_limit: 1100 } # only if a price is missing
  image_tags: { engine: main-1768110286-a31e3c3, control: main-1768713631-1f3c7a2, dashboard: main-1768950422-42ef251 }
  replicas:
    engine: { min: 2, max: 2 }
    control: { min: 2, max: 2 }
    dashboard: 1
  database: { redundancy: double, volume_size: 64Gi }
  backup: { restorable_days: 30, snapshot_seconds: 86400, noncurrent_days: 30 }
  observability_retention_days: { logs: 30, traces: 7, metrics: 90 }
  talos_version: v1.14.1
  kubernetes_version: 1.36.8

network_number: 30
region:
  single_nat_gateway: true
  control_plane: { count: 3 }
  worker_pools:
    general: { count: 2 }

machine_types:
  aws: { control_plane: t4g.medium, general: t3a.xlarge }
  gcp: { control_plane: e2-medium, general: e2-standard-4 }
  digitalocean: { control_plane: s-2vcpu-4gb, general: s-4vcpu-8gb }

# Two nodes with 8 GB have no room for it beside all other components.
with_logs:
  machine_types:
    digitalocean: { general: s-4vcpu-16gb-amd }

with_foundationdb:
  region:
    worker_pools:
      database: { count: 3, disk_size: 100, taints: ["dedicated=database:NoSchedule"] }
  machine_types:
    aws: { database: r7g.large }
    gcp: { database: n2-highmem-2 }
    digitalocean: { general: s-4vcpu-16gb-amd, database: m-2vcpu-16gb }

with_inferadb:
  region:
    worker_pools:
      stateless:
        autoscaling: { min: 2, max: 3 }
        spot: { instance_types: [t3a.xlarge, m5.xlarge, m5a.xlarge] }
        order: 1
  # With the same memory on each cloud. The services only need images for amd64, so `general` and `stateless` are not on Graviton.
  machine_types:
    aws: { control_plane: t4g.medium, general: t3a.xlarge, stateless: t3.xlarge }
    gcp: { control_plane: e2-medium, general: e2-standard-4, stateless: e2-standard-4 }
    digitalocean: { control_plane: s-2vcpu-4gb, stateless: s-4vcpu-16gb-amd }
