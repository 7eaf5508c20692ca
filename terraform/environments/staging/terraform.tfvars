# Values of staging. If you change them, run `make docs` to update docs/environment-parity.md.
# For a disaster recovery drill, `-var-file=drill.tfvars` adds a second region.

# `flux inferadb init staging` adds your own values, which override these.

regions = {
  nyc1 = { cidr_block = "10.30.0.0/16", pod_cidr = "10.130.0.0/16", service_cidr = "10.230.0.0/16", failover = "PRIMARY" }
}

single_nat_gateway = true

dns_zone   = "staging.inferadb.com"
dns_record = "api"

# A placeholder that admits nobody.
allowed_client_cidrs = ["192.0.2.0/24"]

# Engine, control and dashboard only need images for amd64, so `general` and `stateless` are not on Graviton.
control_plane = { count = 3, machine_type = "t4g.medium" }
worker_pools = {
  general  = { count = 2, machine_type = "t3a.xlarge" }
  database = { count = 3, machine_type = "r7g.large", disk_size = 100, taints = ["dedicated=database:NoSchedule"] }
  stateless = {
    machine_type = "medium"
    spot         = { instance_types = ["t3a.xlarge", "m5.xlarge", "m5a.xlarge"] }
    autoscaling  = { min = 2, max = 3 }
    order        = 1
  }
}

# For regions on other clouds, with the same memory: docs/choosing-clouds.md
machine_types = {
  gcp          = { control_plane = "e2-medium", general = "e2-standard-4", database = "n2-highmem-2", stateless = "e2-standard-4" }
  digitalocean = { control_plane = "s-2vcpu-4gb", general = "s-4vcpu-16gb-amd", database = "m-2vcpu-16gb", stateless = "s-4vcpu-16gb-amd" }
}

fdb_redundancy_mode = "double"
backup              = { noncurrent_days = 30 }

talos_version      = "v1.14.1"
kubernetes_version = "1.36.8"

deletion_protection = false

settings = {
  CONTROL_REPLICAS_MAX        = "2"
  CONTROL_REPLICAS_MIN        = "2"
  DASHBOARD_REPLICAS          = "1"
  ENGINE_REPLICAS_MAX         = "2"
  ENGINE_REPLICAS_MIN         = "2"
  FDB_BACKUP_RETENTION_DAYS   = "30"
  FDB_BACKUP_SNAPSHOT_SECONDS = "86400"
  FDB_VOLUME_SIZE             = "64Gi"
  SECRET_STORE                = "staging"
  TLS_ISSUER                  = "letsencrypt-staging"
}

observability_retention_days = { logs = 30, traces = 7, metrics = 90 }

tailscale = { auth_key_secret = "inferadb/staging/tailscale-router" }

costs = {
  monthly_limit = 1100
  emails        = ["platform-team@inferadb.com"]
}
