# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

# What `flux inferadb` knows about this cluster. Flux does not read it.
format: 5
name: trial-nyc1
environment: trial
region: nyc1
profile: trial
provider_type: aws
provider_region: us-east-1
gcp_project: null
home: aws
account: "123456789012"
home_region: us-east-1
secrets_region: us-east-1
permanent_clusters: [trial-nyc1]
dns_address: 10.206.0.10
domain: null
pages_nobody: false
database: { backup_bucket: null, backup_replica: null }
inferadb:
  dns_record: api
  has_public_issuer: false
  verified_images: []
apps: {}
