# The values from which this region's folder in flux/clusters is generated. `flux inferadb init` writes them.
# While a change needs further steps, `flux inferadb apply` does.
format: 5
profile: trial
release: local
components: [monitoring, policies, rate-limits, foundationdb, inferadb]
home: aws
account: "123456789012"
git_url: https://github.com/inferadb/deploy.git
state_regions: [us-east-1]
email: platform-team@inferadb.com
costs: { monthly_limit: 300 }
allowed_client_cidrs: [192.0.2.0/24]
admin_cidrs: [192.0.2.0/24]
image_repository: ghcr.io/inferadb
image_signer: https://github.com/inferadb/deploy/.github/workflows/sign-image.yaml@refs/heads/main
image_tags: { engine: a31e3c3, control: 1f3c7a2, dashboard: 42ef251 }
replicas:
  engine: { min: 1, max: 1 }
  control: { min: 1, max: 1 }
  dashboard: 1
database: { redundancy: single, volume_size: 8Gi }
talos_version: v1.14.1
kubernetes_version: 1.36.8
regions:
  nyc1:
    cloud: aws
    region: us-east-1
    zones: [us-east-1a]
    cidr_block: 10.6.0.0/16
    pod_cidr: 10.106.0.0/16
    service_cidr: 10.206.0.0/16
    control_plane: { count: 1, machine_type: t3.medium }
    worker_pools:
      general: { count: 1, machine_type: t3.xlarge }
