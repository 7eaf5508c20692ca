# The provider is mocked, so this needs no cloud and no Git repository.

mock_provider "inferadb" {
  mock_resource "inferadb_region" {
    defaults = {
      id              = "trial/digitalocean/nyc1/nyc1"
      ingress_address = "203.0.113.10"
    }
  }

  mock_resource "inferadb_cluster" {
    defaults = {
      id = "trial/digitalocean/nyc1/nyc1/trial-nyc1"
    }
  }
}

override_resource {
  target = module.bucket["copies"].inferadb_fdb_backup.this
  values = { id = "trial/digitalocean/sfo3/nyc1/copies" }
}

override_resource {
  target = module.bucket["etcd"].inferadb_fdb_backup.this
  values = { id = "trial/digitalocean/sfo3/nyc1/etcd" }
}

override_resource {
  target = module.bucket["fdb-backup"].inferadb_fdb_backup.this
  values = { id = "trial/digitalocean/sfo3/nyc1/fdb-backup" }
}

variables {
  name       = "nyc1"
  profile    = "trial"
  cloud      = "digitalocean"
  cidr_block = "10.60.0.0/16"

  admin_cidrs          = ["203.0.113.7/32"]
  allowed_client_cidrs = ["198.51.100.0/24"]
  talos_version        = "v1.14.1"
  kubernetes_version   = "1.36.8"

  git_url                       = "https://git.example.com/deploy.git"
  flux                          = { path = "flux/clusters/trial" }
  digitalocean_controller_token = "token"
  secrets                       = {}
}

run "create" {
  assert {
    condition     = inferadb_flux.this.values.CLUSTER_NAME == "trial-nyc1" && inferadb_flux.this.values.ENVIRONMENT == "trial"
    error_message = "The names must follow from the provider's environment."
  }

  assert {
    condition     = inferadb_flux.this.values.ALLOWED_CLIENT_CIDRS == "[\"198.51.100.0/24\"]"
    error_message = "The gateway must get the allow list."
  }

  assert {
    condition     = inferadb_flux.this.values.DNS_RECORD == "203-0-113-10"
    error_message = "The gateway's own name must lead to the load balancer."
  }
}

run "plan_without_changes" {
  command = plan
}

run "a_standby_gets_its_role_its_keys_and_a_hold" {
  variables {
    profile           = "production"
    components        = ["foundationdb", "inferadb"]
    accepted_bugs     = ["denies-granted-access", "allows-revoked-access"]
    domain            = "example.com"
    backup_region     = "sfo3"
    secret_recipients = ["age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"]
    database          = { redundancy = "double", volume_size = "64Gi" }
    worker_pools      = { general = { count = 3 }, database = { count = 3 } }
    active_region     = "fra1"
    secrets_region    = "fra1"
    regions = {
      fra1 = { service_cidr = "10.220.0.0/16", backup_region = "ams3" }
      nyc1 = { service_cidr = "10.96.0.0/12", backup_region = "sfo3" }
    }
  }

  assert {
    condition     = inferadb_flux.this.initial_values.DATABASE_ROLE == "standby" && inferadb_flux.this.initial_values.ACTIVE_REGION_DNS == "10.220.0.10"
    error_message = "The region must start as a standby of the active one."
  }

  assert {
    condition     = inferadb_flux.this.secret_store == "digitalocean/fra1" && length(inferadb_flux.this.generated_secrets) == 3
    error_message = "All regions must get their keys from one place."
  }

  assert {
    condition     = inferadb_flux.this.values.FDB_RESTORE_TEST_SIZE == "96Gi" && length(inferadb_flux.this.bucket_key) == 3
    error_message = "The database, etcd and the copies must have room and keys for their backups."
  }

  assert {
    condition     = local.worker_pools.database.annotations["inferadb.com/hold"] == "database"
    error_message = "The database's pool must expect a holder."
  }
}
