# The plugin's tests read `description.json`, so the module and the plugin agree about it.

mock_provider "inferadb" {
  mock_resource "inferadb_region" {
    defaults = {
      id              = "production/digitalocean/nyc1/nyc1"
      account_id      = "5df3e300-4a17-4e24-8b7c-20ca6c9fc25b"
      provider_region = "nyc1"
    }
  }

  mock_resource "inferadb_cluster" {
    defaults = {
      id = "production/digitalocean/nyc1/nyc1/production-nyc1"
    }
  }
}

override_resource {
  target = module.bucket["copies"].inferadb_fdb_backup.this
  values = { id = "production/digitalocean/sfo3/nyc1/copies" }
}

override_resource {
  target = module.bucket["etcd"].inferadb_fdb_backup.this
  values = { id = "production/digitalocean/sfo3/nyc1/etcd" }
}

override_resource {
  target = module.bucket["fdb-backup"].inferadb_fdb_backup.this
  values = { id = "production/digitalocean/sfo3/nyc1/fdb-backup" }
}

run "a_cluster_describes_itself_and_its_peers" {
  variables {
    name          = "nyc1"
    profile       = "production"
    cloud         = "digitalocean"
    cidr_block    = "10.60.0.0/16"
    service_cidr  = "10.210.0.0/16"
    backup_region = "sfo3"

    components        = ["foundationdb", "inferadb"]
    accepted_bugs     = ["denies-granted-access", "allows-revoked-access"]
    domain            = "example.com"
    secret_recipients = ["age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"]
    database          = { redundancy = "double", volume_size = "64Gi" }
    worker_pools      = { general = { count = 3 }, database = { count = 3 } }
    active_region     = "nyc1"
    secrets_region    = "nyc1"
    regions = {
      nyc1 = { service_cidr = "10.210.0.0/16", backup_region = "sfo3" }
      sfo1 = { service_cidr = "10.220.0.0/16", backup_region = "nyc3" }
    }

    admin_cidrs                   = ["203.0.113.7/32"]
    allowed_client_cidrs          = ["198.51.100.0/24"]
    talos_version                 = "v1.14.1"
    kubernetes_version            = "1.36.8"
    git_url                       = "https://git.example.com/deploy.git"
    flux                          = { path = "flux/clusters/inferadb-production" }
    digitalocean_controller_token = "token"
    secrets                       = {}
  }

  assert {
    condition     = inferadb_flux.this.values.FLEET_DESCRIPTION == jsonencode(jsondecode(file("tests/description.json")))
    error_message = "The description has changed. Running clusters keep the old one, so the plugin must read both."
  }
}
