# Values of the trial. If you change them, run `make docs` to update docs/environment-parity.md and docs/cost-estimation.md.

regions = {
  nyc1 = { cidr_block = "10.6.0.0/16", pod_cidr = "10.106.0.0/16", service_cidr = "10.206.0.0/16" }
}

# The ingress load balancer only forwards to workers, so two nodes are the minimum.
control_plane = { count = 1, machine_type = "small" }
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
  SECRET_STORE                = "trial"
  TLS_ISSUER                  = "cluster-ca"
}

costs = {
  monthly_limit = 300
  emails        = ["platform-team@inferadb.com"]
}
