# Values for a laptop. If you change them, update docs/environment-parity.md too: a test compares both.

regions = {
  local = { cidr_block = "10.5.0.0/16" }
}

control_plane = { count = 1, machine_type = "medium" }
worker_pools = {
  general = { count = 1, machine_type = "medium" }
}

fdb_redundancy_mode = "single"

talos_version      = "v1.14.1"
kubernetes_version = "1.36.8"

settings = {
  ALERTING                    = "false"
  CONTROL_REPLICAS_MAX        = "1"
  CONTROL_REPLICAS_MIN        = "1"
  DASHBOARD_REPLICAS          = "1"
  ENGINE_REPLICAS_MAX         = "1"
  ENGINE_REPLICAS_MIN         = "1"
  FDB_BACKUP_MODE             = "none"
  FDB_BACKUP_RETENTION_DAYS   = "0"
  FDB_BACKUP_SNAPSHOT_SECONDS = "0"
  FDB_VOLUME_SIZE             = "8Gi"
  LOGS_RETENTION_DAYS         = "1"
  METRICS_RETENTION_DAYS      = "1"
  SECRET_STORE                = "local"
  TAILSCALE                   = "false"
  TLS_ISSUER                  = "self-signed"
  TRACES_RETENTION_DAYS       = "1"
}
