# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

# What `flux inferadb` knows about this cluster. Flux does not read it.
format: 5
name: staging-nyc1
environment: staging
region: nyc1
profile: staging
provider_type: aws
provider_region: us-east-1
gcp_project: null
home: aws
account: "123456789012"
home_region: us-east-1
secrets_region: us-east-1
permanent_clusters: [staging-nyc1]
dns_address: 10.230.0.10
domain: staging.inferadb.com
pages_nobody: false
database:
  backup_bucket:
    name: inferadb-staging-nyc1-fdb-backup
    region: us-east-1
    host: s3.us-east-1.amazonaws.com
  backup_replica: inferadb-staging-nyc1-fdb-backup-replica-usw2
inferadb:
  dns_record: api
  has_public_issuer: false
  verified_images: []
apps: {}
