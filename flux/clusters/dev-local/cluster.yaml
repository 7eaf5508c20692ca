# Generated from environments/dev.yaml by `flux inferadb init dev`. Do not edit.

# What `flux inferadb` knows about this cluster. Flux does not read it.
format: 5
name: dev-local
environment: dev
region: local
profile: dev
provider_type: docker
provider_region: local
gcp_project: null
home: null
account: null
home_region: null
secrets_region: null
permanent_clusters: [dev-local]
dns_address: 10.205.0.10
domain: null
pages_nobody: false
database: { backup_bucket: null, backup_replica: null }
inferadb:
  dns_record: api
  has_public_issuer: false
  verified_images: []
apps: {}
