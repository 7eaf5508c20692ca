# yaml-language-server: $schema=schema.json
# After a change, run `flux inferadb init staging` and commit the result.

# Format of this file. `flux inferadb upgrade` changes it.
format: 5

# What the environment is for. Choose it before `bootstrap`.
profile: staging

# Release of the provider, the modules and the GitOps tree. `flux inferadb upgrade` changes it. `local` uses the files of this repository.
release: local

# Optional parts of the clusters. One that is not listed is absent.
components: [monitoring, dashboards, logs, traces, long-term-metrics, network-flows, costs, canaries, policies, scans, rate-limits, tailscale, foundationdb, inferadb]

# Cloud that has the states, secrets, DNS zone and buckets. Choose it before `bootstrap`. Defaults to the cloud that all regions share, or else `aws`.
home: aws

# ID of the AWS account.
account: "123456789012"

# URL of this Git repository: HTTPS without credentials, or `ssh://USER@HOST/PATH` on port 22 or 443.
git_url: https://github.com/inferadb/deploy.git

# AWS regions with a bucket for Terraform states, besides those of `regions`. The first has the account's state and the secrets.
state_regions: [us-east-1, us-west-2]

# Domain that you delegate to this environment.
domain: staging.inferadb.com

# Email address for budget alerts.
email: platform-team@inferadb.com

# Budget of all regions together.
costs: { monthly_limit: 1100 }

# CIDR blocks allowed to reach InferaDB and your apps.
allowed_client_cidrs: [192.0.2.0/24]

# Registry and path of your images.
image_repository: ghcr.io/inferadb

# Identity that signs the images with cosign.
image_signer: https://github.com/inferadb/deploy/.github/workflows/sign-image.yaml@refs/heads/main

# Tags of InferaDB's images. The profile `staging` uses them until it finds a build.
image_tags:
  engine: main-1768110286-a31e3c3
  control: main-1768713631-1f3c7a2
  dashboard: main-1768950422-42ef251

# Number of pods of each service.
replicas:
  engine: { min: 2, max: 2 }
  control: { min: 2, max: 2 }
  dashboard: 1

# FoundationDB.
database: { redundancy: double, volume_size: 64Gi }

# Backups of the database.
backup:
  restorable_days: 30
  snapshot_seconds: 86400
  noncurrent_days: 30

# Prefix of bucket names. Defaults to `idb-ACCOUNT`.
bucket_prefix: inferadb

# Days after which buckets delete logs, traces and metrics.
observability_retention_days: { logs: 30, traces: 7, metrics: 90 }

# Talos version. A change upgrades one node at a time.
talos_version: v1.14.1

# Kubernetes version.
kubernetes_version: 1.36.8

# Regions by name.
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
