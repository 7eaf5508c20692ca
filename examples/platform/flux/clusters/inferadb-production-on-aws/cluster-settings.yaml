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
  MONTHLY_BUDGET: "1530"
  RUNBOOKS_URL: "https://github.com/inferadb/deploy/blob/COMMIT/docs/runbooks"
  DASHBOARD_URL: "''"
  HOME_CLOUD: "aws"
  BUCKET_DOMAIN: "amazonaws.com"
  ETCD_SNAPSHOTS_SUSPENDED: "false"
  LOGS_RETENTION: ""
  TRACES_RETENTION: ""
  METRICS_RETENTION: ""
  IMAGE_REPOSITORY: "ghcr.io/example"
  REGISTRY_ACCESS: "public"
  SIGNATURE_SUBJECT: "https://github.com/example/sign"
  SIGNATURE_ISSUER: "https://token.actions.githubusercontent.com"
  SIGNATURE_ACTION: "Deny"
  SIGNATURE_FAILURE_POLICY: "Fail"
  ENGINE_TAG: "v1.2.3"
  CONTROL_TAG: "v1.2.3"
  DASHBOARD_TAG: "v1.2.3"
  ENGINE_REPLICAS_MIN: "3"
  ENGINE_REPLICAS_MAX: "15"
  CONTROL_REPLICAS_MIN: "2"
  CONTROL_REPLICAS_MAX: "6"
  DASHBOARD_REPLICAS: "2"
  FDB_AGENT_REPOSITORY: "ghcr.io/inferadb/deploy/fdb-agent"
  FDB_AGENT_TAG: "COMMIT"
  FDB_REDUNDANCY_MODE: "double"
  FDB_BACKUP_KEPT_SINCE: "0"
  GATE_URL: "https://${DNS_RECORD}.${DNS_ZONE}/healthz"
  APP_REGISTRIES: "[]"
  APP_NAMES: "(no apps)"
  PROVISIONED_COMPONENTS: "foundationdb,inferadb"
