# Values of production. If you change them, run `make docs` to update docs/environment-parity.md.

# `flux inferadb init production` adds your own values, which override these.

regions = {
  nyc1 = { cidr_block = "10.10.0.0/16", pod_cidr = "10.110.0.0/16", service_cidr = "10.210.0.0/16", failover = "PRIMARY" }
  sfo1 = { cidr_block = "10.20.0.0/16", pod_cidr = "10.120.0.0/16", service_cidr = "10.220.0.0/16", failover = "SECONDARY" }
}

single_nat_gateway = false

dns_zone   = "inferadb.com"
dns_record = "api"

# A placeholder that admits nobody.
allowed_client_cidrs = ["192.0.2.0/24"]

# Engine, control and dashboard only need images for amd64, so `general` and `stateless` are not on Graviton.
control_plane = { count = 3, machine_type = "t4g.large" }
worker_pools = {
  general  = { count = 3, machine_type = "t3a.xlarge" }
  database = { count = 9, machine_type = "r7g.large", disk_size = 100, taints = ["dedicated=database:NoSchedule"] }
  stateless = {
    machine_type = "medium"
    spot         = { instance_types = ["t3a.xlarge", "m5.xlarge", "m5a.xlarge"] }
    autoscaling  = { min = 3, max = 9 }
    order        = 1
  }
}

# For regions on other clouds, with the same memory: docs/choosing-clouds.md
machine_types = {
  gcp          = { control_plane = "e2-standard-2", general = "e2-standard-4", database = "n2-highmem-2", stateless = "e2-standard-4" }
  digitalocean = { control_plane = "s-4vcpu-8gb", general = "s-4vcpu-16gb-amd", database = "m-2vcpu-16gb", stateless = "s-4vcpu-16gb-amd" }
}

fdb_redundancy_mode = "three_data_hall"
backup              = { noncurrent_days = 30 }

# `flux inferadb init production --size small` selects one. docs/cost-estimation.md says what each survives.
sizes = {
  # Exactly one node in each zone: with more, `double` can keep both copies in the same zone.
  small = { database_nodes = 3, fdb_redundancy_mode = "double", monthly_limit = 3400 }
}

talos_version      = "v1.14.1"
kubernetes_version = "1.36.8"

deletion_protection = true

settings = {
  CONTROL_REPLICAS_MAX        = "6"
  CONTROL_REPLICAS_MIN        = "2"
  DASHBOARD_REPLICAS          = "2"
  ENGINE_REPLICAS_MAX         = "15"
  ENGINE_REPLICAS_MIN         = "3"
  FDB_BACKUP_RETENTION_DAYS   = "30"
  FDB_BACKUP_SNAPSHOT_SECONDS = "86400"
  FDB_VOLUME_SIZE             = "64Gi"
  SECRET_STORE                = "production"
  TLS_ISSUER                  = "letsencrypt-production"
}

observability_retention_days = { logs = 30, traces = 7, metrics = 365 }

tailscale = { auth_key_secret = "inferadb/production/tailscale-router" }

costs = {
  monthly_limit = 4900
  emails        = ["platform-team@inferadb.com"]
  urgent_emails = ["oncall@inferadb.com"]
}
