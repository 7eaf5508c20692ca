# yaml-language-server: $schema=schema.json
# After a change, run `flux inferadb init trial` and commit the result.

# Format of this file. `flux inferadb upgrade` changes it.
format: 5

# What the environment is for. Choose it before `bootstrap`.
profile: trial

# Release of the provider, the modules and the GitOps tree. `flux inferadb upgrade` changes it. `local` uses the files of this repository.
release: local

# Optional parts of the clusters. One that is not listed is absent.
components: [monitoring, policies, rate-limits, foundationdb, inferadb]

# Cloud that has the states, secrets, DNS zone and buckets. Choose it before `bootstrap`. Defaults to the cloud that all regions share, or else `aws`.
home: aws

# ID of the AWS account.
account: "123456789012"

# URL of this Git repository: HTTPS without credentials, or `ssh://USER@HOST/PATH` on port 22 or 443.
git_url: https://github.com/inferadb/deploy.git

# AWS regions with a bucket for Terraform states, besides those of `regions`. The first has the account's state and the secrets.
state_regions: [us-east-1]

# Email address for budget alerts.
email: platform-team@inferadb.com

# Budget of all regions together.
costs: { monthly_limit: 300 }

# CIDR blocks allowed to reach InferaDB and your apps.
allowed_client_cidrs: [192.0.2.0/24]

# CIDR blocks allowed to reach the Kubernetes and Talos APIs from the internet.
admin_cidrs: [192.0.2.0/24]

# Registry and path of your images.
image_repository: ghcr.io/inferadb

# Identity that signs the images with cosign.
image_signer: https://github.com/inferadb/deploy/.github/workflows/sign-image.yaml@refs/heads/main

# Tags of InferaDB's images. The profile `staging` uses them until it finds a build.
image_tags: { engine: a31e3c3, control: 1f3c7a2, dashboard: 42ef251 }

# Number of pods of each service.
replicas:
  engine: { min: 1, max: 1 }
  control: { min: 1, max: 1 }
  dashboard: 1

# FoundationDB.
database: { redundancy: single, volume_size: 8Gi }

# Talos version. A change upgrades one node at a time.
talos_version: v1.14.1

# Kubernetes version.
kubernetes_version: 1.36.8

# Regions by name.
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
