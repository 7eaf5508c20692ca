# A cluster on VMs of Proxmox VE. It plans with bpg/proxmox 0.111, but was never applied.
# Read docs/guides/existing-machines.md first.

variable "inventory" {
  description = "Absolute path of an existing directory for the provider's inventory and the cluster's secrets."
  type        = string
}

variable "iso" {
  description = "Talos ISO for the platform nocloud, such as local:iso/nocloud-amd64.iso. New VMs need the minor version of talos_version."
  type        = string
}

locals {
  network = "10.8.0.0/24"

  # Each key is an index. To replace a VM, add a new key and remove the old one.
  control_plane = { 0 = "10.8.0.11", 1 = "10.8.0.12", 2 = "10.8.0.13" }
  workers       = { 0 = "10.8.0.21", 1 = "10.8.0.22", 2 = "10.8.0.23" }

  addresses = merge(
    { for index, address in local.control_plane : "control-plane-${index}" => address },
    { for index, address in local.workers : "general-${index}" => address },
  )
}

provider "inferadb" {
  environment = "lab"

  metal {
    inventory = var.inventory
  }
}

resource "proxmox_virtual_environment_vm" "node" {
  for_each = local.addresses

  name            = each.key
  node_name       = "pve"
  boot_order      = ["virtio0", "ide3"]
  stop_on_destroy = true

  # Otherwise, another `node_name` would replace the VM, with its data.
  migrate = true

  # Otherwise, a change of the memory would reboot all VMs at once.
  reboot_after_update = false

  cpu {
    cores = 4
    type  = "x86-64-v2-AES"
  }

  memory {
    dedicated = 8192
  }

  cdrom {
    file_id   = var.iso
    interface = "ide3"
  }

  disk {
    datastore_id = "local-lvm"
    interface    = "virtio0"
    size         = 64
    serial       = each.key
  }

  network_device {
    bridge = "vmbr0"
  }

  initialization {
    ip_config {
      ipv4 {
        address = "${each.value}/24"
        gateway = cidrhost(local.network, 1)
      }
    }
  }

  lifecycle {
    # Terraform then updates the cluster, which drains the node, before it deletes the VM.
    create_before_destroy = true

    # Talos is upgraded in place.
    ignore_changes = [cdrom]
  }
}

resource "inferadb_region" "lab" {
  name          = "lab"
  provider_type = "metal"
  cidr_block    = local.network
}

resource "inferadb_cluster" "lab" {
  name               = "lab"
  region_id          = inferadb_region.lab.id
  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"

  metal {
    endpoint = "https://10.8.0.10:6443"
    vip_link = "eth0"
  }

  control_plane {
    dynamic "machine" {
      for_each = local.control_plane

      content {
        index   = machine.key
        address = machine.value
        vm_id   = proxmox_virtual_environment_vm.node["control-plane-${machine.key}"].id

        install_disk {
          serial = "control-plane-${machine.key}"
        }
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
        vm_id   = proxmox_virtual_environment_vm.node["general-${machine.key}"].id

        install_disk {
          serial = "general-${machine.key}"
        }
      }
    }
  }

  depends_on = [proxmox_virtual_environment_vm.node]
}
