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
  PROFILE: "trial"
  PROVIDER_TYPE: "aws"
  AUTOSCALING_GROUPS: "[]"
  TLS_ISSUER: "cluster-ca"
  MONTHLY_BUDGET: "280"
  RUNBOOKS_URL: "https://github.com/inferadb/deploy/blob/COMMIT/docs/runbooks"
  DASHBOARD_URL: "''"
  HOME_CLOUD: "aws"
  BUCKET_DOMAIN: "amazonaws.com"
  ETCD_SNAPSHOTS_SUSPENDED: "true"
  ETCD_SNAPSHOTS_BUCKET: ""
  ETCD_SNAPSHOTS_REGION: ""
  ETCD_SNAPSHOTS_RECIPIENT: ""
  LOGS_RETENTION: ""
  TRACES_RETENTION: ""
  METRICS_RETENTION: ""
  IMAGE_REPOSITORY: "ghcr.io/example"
  REGISTRY_ACCESS: "public"
  SIGNATURE_SUBJECT: "nobody"
  SIGNATURE_ISSUER: "https://token.actions.githubusercontent.com"
  SIGNATURE_ACTION: "Audit"
  SIGNATURE_FAILURE_POLICY: "Ignore"
  ENGINE_TAG: "a31e3c3"
  CONTROL_TAG: "1f3c7a2"
  DASHBOARD_TAG: "42ef251"
  ENGINE_REPLICAS_MIN: "1"
  ENGINE_REPLICAS_MAX: "1"
  CONTROL_REPLICAS_MIN: "1"
  CONTROL_REPLICAS_MAX: "1"
  DASHBOARD_REPLICAS: "1"
  FDB_AGENT_REPOSITORY: "ghcr.io/inferadb/deploy/fdb-agent"
  FDB_AGENT_TAG: "COMMIT"
  FDB_REDUNDANCY_MODE: "single"
  FDB_NODES: "1"
  FDB_NODES_AVAILABLE: "0"
  FDB_VOLUME_SIZE: "8Gi"
  FDB_RESTORE_TEST_SIZE: "8Gi"
  FDB_BACKUP_BUCKET: ""
  FDB_BACKUP_URL: ""
  FDB_BACKUP_REPLICA: ""
  FDB_BACKUP_SNAPSHOT_SECONDS: "0"
  FDB_BACKUP_RETENTION_DAYS: "0"
  FDB_BACKUP_KEPT_SINCE: "0"
  GATE_URL: ""
  APP_REGISTRIES: "[]"
  APP_NAMES: "(no apps)"
  PROVISIONED_COMPONENTS: "foundationdb,inferadb"
