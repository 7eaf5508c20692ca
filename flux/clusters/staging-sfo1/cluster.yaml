# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

# What `flux inferadb` knows about this cluster. Flux does not read it.
format: 5
name: staging-sfo1
environment: staging
region: sfo1
profile: staging
provider_type: aws
provider_region: us-west-2
gcp_project: null
home: aws
account: "123456789012"
home_region: us-west-2
secrets_region: us-east-1
permanent_clusters: [staging-nyc1]
dns_address: 10.240.0.10
domain: staging.inferadb.com
pages_nobody: false
database:
  backup_bucket:
    name: inferadb-staging-sfo1-fdb-backup
    region: us-west-2
    host: s3.us-west-2.amazonaws.com
  backup_replica: inferadb-staging-sfo1-fdb-backup-replica-use1
inferadb:
  dns_record: api
  has_public_issuer: false
  verified_images: []
apps: {}
