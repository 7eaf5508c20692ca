settings:
  components: [monitoring, policies, rate-limits, foundationdb, inferadb]
  image_tags: { engine: v1.2.3, control: v1.2.3, dashboard: v1.2.3 }
  replicas:
    engine: { min: 1, max: 1 }
    control: { min: 1, max: 1 }
    dashboard: 1
  database: { redundancy: single, volume_size: 8Gi }
  talos_version: v1.14.1
  kubernetes_version: 1.36.8

network_number: 5
region:
  control_plane: { count: 1 }
  worker_pools:
    general: { count: 1 }

machine_types:
  docker: { control_plane: medium, general: medium }
