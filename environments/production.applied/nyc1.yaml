# The values from which this region's folder in flux/clusters is generated. `flux inferadb init` writes them.
# While a change needs further steps, `flux inferadb apply` does.
format: 5
profile: production
release: local
components: [monitoring, dashboards, logs, traces, long-term-metrics, network-flows, costs, canaries, policies, scans, rate-limits, tailscale, foundationdb, inferadb]
cluster_prefix: prod
home: aws
account: "210987654321"
git_url: https://github.com/inferadb/deploy.git
state_regions: [us-east-1, us-west-2]
domain: inferadb.com
email: platform-team@inferadb.com
security_email: platform-team@inferadb.com
costs: { monthly_limit: 4900, urgent_emails: [oncall@inferadb.com] }
allowed_client_cidrs: [192.0.2.0/24]
image_repository: ghcr.io/inferadb
image_signer: https://github.com/inferadb/deploy/.github/workflows/sign-image.yaml@refs/heads/main
image_tags: { engine: v1.2.3, control: v1.2.3, dashboard: v1.2.3 }
replicas:
  engine: { min: 3, max: 15 }
  control: { min: 2, max: 6 }
  dashboard: 2
database: { redundancy: three_data_hall, volume_size: 64Gi }
backup:
  restorable_days: 30
  snapshot_seconds: 86400
  noncurrent_days: 30
alerts: { pagerduty: true, slack: true, heartbeat: true }
bucket_prefix: inferadb
observability_retention_days: { logs: 30, traces: 7, metrics: 365 }
deletion_protection: true
talos_version: v1.14.1
kubernetes_version: 1.36.8
regions:
  nyc1:
    cloud: aws
    region: us-east-1
    zones: [us-east-1a, us-east-1b, us-east-1c]
    backup_replica_region: us-west-2
    cidr_block: 10.10.0.0/16
    pod_cidr: 10.110.0.0/16
    service_cidr: 10.210.0.0/16
    failover: PRIMARY
    control_plane: { count: 3, machine_type: t4g.large }
    worker_pools:
      general: { count: 3, machine_type: t3a.xlarge }
      database:
        count: 9
        disk_size: 100
        taints: [dedicated=database:NoSchedule]
        machine_type: r7g.large
      stateless:
        autoscaling: { min: 3, max: 9 }
        spot: { instance_types: [t3a.xlarge, m5.xlarge, m5a.xlarge] }
        order: 1
        machine_type: t3.xlarge
  sfo1:
    cloud: aws
    region: us-west-2
    zones: [us-west-2a, us-west-2b, us-west-2c]
    backup_replica_region: us-east-1
    cidr_block: 10.20.0.0/16
    pod_cidr: 10.120.0.0/16
    service_cidr: 10.220.0.0/16
    failover: SECONDARY
    control_plane: { count: 3, machine_type: t4g.large }
    worker_pools:
      general: { count: 3, machine_type: t3a.xlarge }
      database:
        count: 9
        disk_size: 100
        taints: [dedicated=database:NoSchedule]
        machine_type: r7g.large
      stateless:
        autoscaling: { min: 3, max: 9 }
        spot: { instance_types: [t3a.xlarge, m5.xlarge, m5a.xlarge] }
        order: 1
        machine_type: t3.xlarge
