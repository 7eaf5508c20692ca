# A cluster on servers of Hetzner Cloud. It plans with hetznercloud/hcloud 1.68, but was never applied.
# Terraform must reach the private network, for example through a VPN.
# Read docs/guides/existing-machines.md first.

variable "inventory" {
  description = "Bucket for the provider's inventory and the cluster's secrets, as s3://NAME."
  type        = string
}

variable "snapshot" {
  description = "ID of a snapshot of Talos' disk image for the platform hcloud. New servers need the minor version of talos_version."
  type        = string
}

locals {
  location = "fsn1"

  # Each key is an index. To replace a server, add a new key and remove the old one.
  control_plane = { 0 = "10.8.0.11", 1 = "10.8.0.12", 2 = "10.8.0.13" }
  workers       = { 0 = "10.8.0.21", 1 = "10.8.0.22", 2 = "10.8.0.23" }

  servers = merge(
    { for index, address in local.control_plane : "control-plane-${index}" => { role = "control-plane", address = address } },
    { for index, address in local.workers : "general-${index}" => { role = "worker", address = address } },
  )
}

provider "inferadb" {
  environment = "lab"

  metal {
    inventory   = var.inventory
    s3_endpoint = "https://${local.location}.your-objectstorage.com"
    s3_region   = local.location
  }
}

resource "hcloud_network" "lab" {
  name     = "lab"
  ip_range = "10.8.0.0/16"
}

resource "hcloud_network_subnet" "nodes" {
  network_id   = hcloud_network.lab.id
  type         = "cloud"
  network_zone = "eu-central"
  ip_range     = "10.8.0.0/24"
}

# It has no rules, so it closes the public addresses. In maintenance mode, anybody who reaches a server can take it over.
resource "hcloud_firewall" "closed" {
  name = "lab"
}

resource "hcloud_server" "node" {
  for_each = local.servers

  name         = each.key
  image        = var.snapshot
  server_type  = "cpx32"
  location     = local.location
  firewall_ids = [hcloud_firewall.closed.id]
  labels       = { cluster = "lab", role = each.value.role }

  network {
    subnet_id = hcloud_network_subnet.nodes.id
    ip        = each.value.address
    alias_ips = []
  }

  lifecycle {
    # Terraform then updates the cluster, which drains the node, before it deletes the server.
    create_before_destroy = true

    # Talos is upgraded in place. A new type would restart all servers at once, so only new servers get it.
    ignore_changes = [image, server_type]
  }
}

resource "hcloud_load_balancer" "api" {
  name               = "lab-api"
  load_balancer_type = "lb11"
  location           = local.location
}

resource "hcloud_load_balancer_network" "api" {
  load_balancer_id        = hcloud_load_balancer.api.id
  subnet_id               = hcloud_network_subnet.nodes.id
  ip                      = "10.8.0.10"
  enable_public_interface = false
}

resource "hcloud_load_balancer_service" "api" {
  load_balancer_id = hcloud_load_balancer.api.id
  protocol         = "tcp"
  listen_port      = 6443
  destination_port = 6443
}

resource "hcloud_load_balancer_target" "control_plane" {
  load_balancer_id = hcloud_load_balancer_network.api.load_balancer_id
  type             = "label_selector"
  label_selector   = "cluster=lab,role=control-plane"
  use_private_ip   = true
}

resource "inferadb_region" "lab" {
  name          = "lab"
  provider_type = "metal"
  cidr_block    = hcloud_network_subnet.nodes.ip_range
}

# The machines need no `install_disk`, because they have booted a disk image.
resource "inferadb_cluster" "lab" {
  name               = "lab"
  region_id          = inferadb_region.lab.id
  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"

  metal {
    endpoint = "https://${hcloud_load_balancer_network.api.ip}:6443"
  }

  control_plane {
    dynamic "machine" {
      for_each = local.control_plane

      content {
        index   = machine.key
        address = machine.value
        vm_id   = hcloud_server.node["control-plane-${machine.key}"].id
      }
    }
  }

  worker_pool {
    name = "general"

    dynamic "machine" {
      for_each = local.workers

      content {
        index   = machine.key
        address = machine.value
        vm_id   = hcloud_server.node["general-${machine.key}"].id
      }
    }
  }

  depends_on = [hcloud_server.node, hcloud_load_balancer_service.api, hcloud_load_balancer_target.control_plane]
}
