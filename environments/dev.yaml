# yaml-language-server: $schema=schema.json
# After a change, run `flux inferadb init dev` and commit the result.

# Format of this file. `flux inferadb upgrade` changes it.
format: 5

# What the environment is for. Choose it before `bootstrap`.
profile: dev

# Release of the provider, the modules and the GitOps tree. `flux inferadb upgrade` changes it. `local` uses the files of this repository.
release: local

# Optional parts of the clusters. One that is not listed is absent.
components: [monitoring, policies, rate-limits, foundationdb, inferadb]

# Registry and path of your images.
image_repository: ghcr.io/inferadb

# Identity that signs the images with cosign.
image_signer: https://github.com/inferadb/deploy/.github/workflows/sign-image.yaml@refs/heads/main

# Tags of InferaDB's images. The profile `staging` uses them until it finds a build.
image_tags: { engine: v1.2.3, control: v1.2.3, dashboard: v1.2.3 }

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
  local:
    cloud: docker
    region: local
    zones: [local]
    cidr_block: 10.5.0.0/16
    pod_cidr: 10.105.0.0/16
    service_cidr: 10.205.0.0/16
    control_plane: { count: 1, machine_type: medium }
    worker_pools:
      general: { count: 1, machine_type: medium }
