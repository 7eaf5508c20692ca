
terraform {
  required_providers {
    inferadb = {
      source  = "unpublished.invalid/inferadb-deploy/inferadb"
      version = "0.1.0"
    }
  }
}

provider "inferadb" {
  environment = "test"

}

resource "inferadb_region" "nyc1" {
  name          = "lab"
  provider_type = "metal"
  cidr_block    = "127.55.0.0/24"
  tags          = { team = "a" }
}

resource "inferadb_cluster" "demo" {
  name                = "demo"
  region_id           = inferadb_region.nyc1.id
  talos_version       = "v1.14.1"
  kubernetes_version  = "1.36.8"
  secrets_in_state    = true
  deletion_protection = true
  tags                = { team = "a" }

  metal {
    endpoint = "https://127.55.0.250:6443"
    vip_link = "eth0"

  }

  control_plane {
    machine {
      index   = 0
      address = "127.55.0.1"
      install_disk {
        serial = "SYSTEM1"
      }
    }

  }

  worker_pool {
    name = "general"
    machine {
      index   = 0
      address = "127.55.0.2"
      install_disk {
        serial = "SYSTEM2"
      }
    }

  }
}
