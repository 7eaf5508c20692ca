# The values from which this region's folder in flux/clusters is generated. `flux inferadb init` writes them.
# While a change needs further steps, `flux inferadb apply` does.
format: 5
profile: staging
release: local
components: [monitoring, dashboards, logs, traces, long-term-metrics, network-flows, costs, canaries, policies, scans, rate-limits, tailscale, foundationdb, inferadb]
home: aws
account: "123456789012"
git_url: https://github.com/inferadb/deploy.git
state_regions: [us-east-1, us-west-2]
domain: staging.inferadb.com
email: platform-team@inferadb.com
costs: { monthly_limit: 1100 }
allowed_client_cidrs: [192.0.2.0/24]
image_repository: ghcr.io/inferadb
image_signer: https://github.com/inferadb/deploy/.github/workflows/sign-image.yaml@refs/heads/main
image_tags:
  engine: main-1768110286-a31e3c3
  control: main-1768713631-1f3c7a2
  dashboard: main-1768950422-42ef251
replicas:
  engine: { min: 2, max: 2 }
  control: { min: 2, max: 2 }
  dashboard: 1
database: { redundancy: double, volume_size: 64Gi }
backup:
  restorable_days: 30
  snapshot_seconds: 86400
  noncurrent_days: 30
bucket_prefix: inferadb
observability_retention_days: { logs: 30, traces: 7, metrics: 90 }
talos_version: v1.14.1
kubernetes_version: 1.36.8
regions:
  nyc1:
    cloud: aws
    region: us-east-1
    zones: [us-east-1a, us-east-1b, us-east-1c]
    backup_replica_region: us-west-2
    cidr_block: 10.30.0.0/16
    pod_cidr: 10.130.0.0/16
    service_cidr: 10.230.0.0/16
    failover: PRIMARY
    single_nat_gateway: true
    control_plane: { count: 3, machine_type: t4g.medium }
    worker_pools:
      general: { count: 2, machine_type: t3a.xlarge }
      database:
        count: 3
        disk_size: 100
        taints: [dedicated=database:NoSchedule]
        machine_type: r7g.large
      stateless:
        autoscaling: { min: 2, max: 3 }
        spot: { instance_types: [t3a.xlarge, m5.xlarge, m5a.xlarge] }
        order: 1
        machine_type: t3.xlarge
  sfo1:
    cloud: aws
    region: us-west-2
    zones: [us-west-2a, us-west-2b, us-west-2c]
    backup_replica_region: us-east-1
    cidr_block: 10.40.0.0/16
    pod_cidr: 10.140.0.0/16
    service_cidr: 10.240.0.0/16
    drill: true
    single_nat_gateway: true
    control_plane: { count: 3, machine_type: t4g.medium }
    worker_pools:
      general: { count: 2, machine_type: t3a.xlarge }
      database:
        count: 3
        disk_size: 100
        taints: [dedicated=database:NoSchedule]
        machine_type: r7g.large
      stateless:
        autoscaling: { min: 2, max: 3 }
        spot: { instance_types: [t3a.xlarge, m5.xlarge, m5a.xlarge] }
        order: 1
        machine_type: t3.xlarge
