# The module `platform` adds the keys that depend on the region.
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
  PROFILE: "production"
  PROVIDER_TYPE: "aws"
  AUTOSCALING_GROUPS: "[]"
  TLS_ISSUER: "letsencrypt-production"
  MONTHLY_BUDGET: "1010"
  RUNBOOKS_URL: "https://github.com/inferadb/deploy/blob/COMMIT/docs/runbooks"
  DASHBOARD_URL: "''"
  HOME_CLOUD: "aws"
  BUCKET_DOMAIN: "amazonaws.com"
  ETCD_SNAPSHOTS_SUSPENDED: "false"
  LOGS_RETENTION: ""
  TRACES_RETENTION: ""
  METRICS_RETENTION: ""
  IMAGE_REPOSITORY: ""
  REGISTRY_ACCESS: "public"
  SIGNATURE_SUBJECT: "nobody"
  SIGNATURE_ISSUER: "https://token.actions.githubusercontent.com"
  SIGNATURE_ACTION: "Audit"
  SIGNATURE_FAILURE_POLICY: "Ignore"
  FDB_AGENT_REPOSITORY: ""
  FDB_AGENT_TAG: ""
  FDB_REDUNDANCY_MODE: "single"
  FDB_NODES: "1"
  FDB_NODES_AVAILABLE: "0"
  FDB_VOLUME_SIZE: "0Gi"
  FDB_RESTORE_TEST_SIZE: "0Gi"
  FDB_BACKUP_BUCKET: "${BUCKET_PREFIX}-fdb-backup"
  FDB_BACKUP_URL: ""
  FDB_BACKUP_REPLICA: ""
  FDB_BACKUP_SNAPSHOT_SECONDS: "0"
  FDB_BACKUP_RETENTION_DAYS: "0"
  FDB_BACKUP_KEPT_SINCE: "0"
  GATE_URL: ""
  APP_REGISTRIES: "[]"
  APP_NAMES: "hello"
  PROVISIONED_COMPONENTS: ""
