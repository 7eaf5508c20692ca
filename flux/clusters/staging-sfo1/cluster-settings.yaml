# Everything that differs between clusters. Manifests can use each setting as a variable.
# The values come from Terraform's output `cluster_settings`, and from `flux inferadb init`.
apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-settings
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # every Kustomization needs it
  labels:
    reconcile.fluxcd.io/watch: Enabled # changes trigger a reconciliation
data:
  CLUSTER_NAME: "staging-sfo1"
  DATABASE_ROLE: "standby"
  ACTIVE_REGION_DNS: "10.230.0.10"
  ENVIRONMENT: "staging"
  REGION: "sfo1"
  ACCOUNT_ID: "123456789012"
  AWS_REGION: "us-west-2"
  PROVIDER_TYPE: "aws"
  PROVIDER_REGION: "us-west-2"
  AUTOSCALING_GROUPS: "[]"
  POD_CIDR: "10.140.0.0/16"
  DNS_ZONE: "staging.inferadb.com"
  DNS_RECORD: "api"
  ALLOWED_CLIENT_CIDRS: "[\"192.0.2.0/24\"]"
  IMAGE_REPOSITORY: "ghcr.io/inferadb"
  REGISTRY_ACCESS: "public"
  SIGNATURE_SUBJECT: "https://github.com/inferadb/deploy/.github/workflows/sign-image.yaml@refs/heads/main"
  SIGNATURE_ISSUER: "https://token.actions.githubusercontent.com"
  SIGNATURE_ACTION: "Audit"
  SIGNATURE_FAILURE_POLICY: "Ignore"
  ENGINE_REPLICAS_MIN: "2"
  ENGINE_REPLICAS_MAX: "2"
  CONTROL_REPLICAS_MIN: "2"
  CONTROL_REPLICAS_MAX: "2"
  DASHBOARD_REPLICAS: "1"
  FDB_REDUNDANCY_MODE: "double"
  FDB_NODES: "3"
  FDB_NODES_AVAILABLE: "2"
  FDB_VOLUME_SIZE: "64Gi"
  FDB_BACKUP_BUCKET: "inferadb-staging-sfo1-fdb-backup"
  FDB_BACKUP_URL: "blobstore://@s3.us-west-2.amazonaws.com/staging-sfo1?bucket=inferadb-staging-sfo1-fdb-backup&region=us-west-2&secure_connection=1"
  FDB_BACKUP_REPLICATED: "true"
  FDB_BACKUP_SNAPSHOT_SECONDS: "86400"
  FDB_BACKUP_RETENTION_DAYS: "30"
  TLS_ISSUER: "letsencrypt-staging"
  SECRET_STORE: "staging"
