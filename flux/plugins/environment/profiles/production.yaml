settings:
  components:
    [monitoring, dashboards, logs, traces, long-term-metrics, network-flows, costs, canaries, policies, scans, rate-limits,
      tailscale, foundationdb, inferadb]
  costs: { monthly_limit: 2450 } # only if a price is missing
  image_tags: { engine: v1.2.3, control: v1.2.3, dashboard: v1.2.3 }
  replicas:
    engine: { min: 3, max: 15 }
    control: { min: 2, max: 6 }
    dashboard: 2
  database: { redundancy: three_data_hall, volume_size: 64Gi }
  backup: { restorable_days: 30, snapshot_seconds: 86400, noncurrent_days: 30 }
  observability_retention_days: { logs: 30, traces: 7, metrics: 365 }
  deletion_protection: true
  talos_version: v1.14.1
  kubernetes_version: 1.36.8

network_number: 10
region:
  control_plane: { count: 3 }
  worker_pools:
    general: { count: 3 }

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
      database: { count: 9, disk_size: 100, taints: ["dedicated=database:NoSchedule"] }
  machine_types:
    aws: { database: r7g.large }
    gcp: { database: n2-highmem-2 }
    digitalocean: { general: s-4vcpu-16gb-amd, database: m-2vcpu-16gb }

with_inferadb:
  region:
    worker_pools:
      stateless:
        autoscaling: { min: 3, max: 9 }
        spot: { instance_types: [t3a.xlarge, m5.xlarge, m5a.xlarge] }
        order: 1
  # With the same memory on each cloud. The services only need images for amd64, so `general` and `stateless` are not on Graviton.
  machine_types:
    aws: { control_plane: t4g.large, general: t3a.xlarge, stateless: t3.xlarge }
    gcp: { control_plane: e2-standard-2, general: e2-standard-4, stateless: e2-standard-4 }
    digitalocean: { control_plane: s-4vcpu-8gb, stateless: s-4vcpu-16gb-amd }

# For `init --size`. docs/reference/cost-estimation.md says what each survives.
sizes:
  standard: { nodes: 9, redundancy: three_data_hall }
  # Exactly one node in each zone: with more, `double` can keep both copies in the same zone.
  # Two of these general nodes fit the pods' requests (acceptance-tests/flux-tree-tests/tests/sizes.rs).
  small: { nodes: 3, redundancy: double, general: { aws: t3a.large, gcp: e2-standard-2 } }
