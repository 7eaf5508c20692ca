# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

# What `flux inferadb` knows about this cluster. Flux does not read it.
format: 5
name: prod-nyc1
environment: production
region: nyc1
profile: production
provider_type: aws
provider_region: us-east-1
gcp_project: null
home: aws
account: "210987654321"
home_region: us-east-1
secrets_region: us-east-1
permanent_clusters: [prod-nyc1, prod-sfo1]
dns_address: 10.210.0.10
domain: inferadb.com
pages_nobody: false
database:
  backup_bucket:
    name: inferadb-production-nyc1-fdb-backup
    region: us-east-1
    host: s3.us-east-1.amazonaws.com
  backup_replica: inferadb-production-nyc1-fdb-backup-replica-usw2
inferadb:
  dns_record: api
  has_public_issuer: true
  verified_images: [ghcr.io/inferadb/engine:v1.2.3, ghcr.io/inferadb/control:v1.2.3]
apps: {}
