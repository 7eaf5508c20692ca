resource "inferadb_region" "this" {
  name                   = var.name
  provider_type          = var.provider_type
  provider_region        = var.provider_region
  cidr_block             = var.cidr_block
  topology               = var.topology
  single_nat_gateway     = var.single_nat_gateway
  public_ingress         = var.public_ingress
  zones                  = var.zones
  ingress_allowed_cidrs  = var.ingress_allowed_cidrs
  ingress_proxy_protocol = var.ingress_proxy_protocol
  ports                  = var.ports
  tags                   = var.tags

  ingress_size_unit            = var.ingress_size_unit
  ingress_idle_timeout_seconds = var.ingress_idle_timeout_seconds

  dynamic "network" {
    for_each = var.network[*]

    content {
      id                = network.value.id
      subnet_ids        = network.value.subnet_ids
      public_subnet_ids = network.value.public_subnet_ids
    }
  }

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

  dynamic "timeouts" {
    for_each = var.timeouts[*]

    content {
      create = timeouts.value.create
      read   = timeouts.value.read
      update = timeouts.value.update
      delete = timeouts.value.delete
    }
  }
}
