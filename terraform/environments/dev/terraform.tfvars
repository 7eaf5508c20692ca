# Values for a laptop. If you change them, run `make docs` to update docs/environment-parity.md.

# `flux inferadb new-region` reads these CIDR blocks, to choose others.
regions = {
  local = { cidr_block = "10.5.0.0/16", pod_cidr = "10.105.0.0/16", service_cidr = "10.205.0.0/16" }
}

control_plane = { count = 1, machine_type = "medium" }
worker_pools = {
  general = { count = 1, machine_type = "medium" }
}

fdb_redundancy_mode = "single"

talos_version      = "v1.14.1"
kubernetes_version = "1.36.8"

settings = {
  CONTROL_REPLICAS_MAX        = "1"
  CONTROL_REPLICAS_MIN        = "1"
  DASHBOARD_REPLICAS          = "1"
  ENGINE_REPLICAS_MAX         = "1"
  ENGINE_REPLICAS_MIN         = "1"
  FDB_BACKUP_RETENTION_DAYS   = "0"
  FDB_BACKUP_SNAPSHOT_SECONDS = "0"
  FDB_VOLUME_SIZE             = "8Gi"
  SECRET_STORE                = "local"
  TLS_ISSUER                  = "self-signed"
}
