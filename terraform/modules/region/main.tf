resource "inferadb_region" "this" {
  name                  = var.name
  provider_type         = var.provider_type
  cidr_block            = var.cidr_block
  topology              = var.topology
  zones                 = var.zones
  ingress_allowed_cidrs = var.ingress_allowed_cidrs

  dynamic "dns" {
    for_each = var.dns

    content {
      provider_type = dns.value.provider_type
      zone          = dns.value.zone
      record        = dns.value.record
      failover      = dns.value.failover

      dynamic "health_check" {
        for_each = dns.value.health_check[*]

        content {
          path              = health_check.value.path
          failure_threshold = health_check.value.failure_threshold
          request_interval  = health_check.value.request_interval
        }
      }
    }
  }

  # BEGIN attributes, which `make docs` derives from the provider
  ingress_idle_timeout_seconds = var.ingress_idle_timeout_seconds
  ingress_proxy_protocol       = var.ingress_proxy_protocol
  ingress_size_unit            = var.ingress_size_unit
  ports                        = var.ports
  provider_region              = var.provider_region
  public_ingress               = var.public_ingress
  single_nat_gateway           = var.single_nat_gateway
  tags                         = var.tags

  dynamic "network" {
    for_each = var.network[*]

    content {
      id                = network.value.id
      public_subnet_ids = network.value.public_subnet_ids
      subnet_ids        = network.value.subnet_ids
    }
  }

  dynamic "timeouts" {
    for_each = var.timeouts[*]

    content {
      create = try(timeouts.value.create, null)
      delete = try(timeouts.value.delete, null)
      read   = try(timeouts.value.read, null)
      update = try(timeouts.value.update, null)
    }
  }
  # END attributes
}
