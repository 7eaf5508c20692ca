################################################################################
# Region
################################################################################

variable "name" {
  description = "Name of the region, such as `nyc1`. Predefined names also select the cloud's region, unless `provider_region` is set."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,22}[a-z0-9])?$", var.name))
    error_message = "`name` must have 1 to 24 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }
}

variable "provider_type" {
  description = "Cloud: `aws`, `digitalocean`, `docker` or `gcp`."
  type        = string
  default     = "aws"
}

################################################################################
# Network
################################################################################

variable "cidr_block" {
  description = "CIDR block of the network to create, from /16 to /23. Networks that are connected later, for example with Tailscale, must not overlap. Required without `network`."
  type        = string
  default     = null

  validation {
    condition     = var.cidr_block == null || can(cidrnetmask(var.cidr_block)) && try(tonumber(split("/", var.cidr_block)[1]) >= 16 && tonumber(split("/", var.cidr_block)[1]) <= 23, false)
    error_message = "`cidr_block` must be an IPv4 CIDR block from /16 to /23, such as `10.10.0.0/16`."
  }

  validation {
    condition     = (var.cidr_block == null) != (var.network == null)
    error_message = "Set either `cidr_block` to create a network, or `network` to use an existing one."
  }
}

variable "topology" {
  description = "`public`, or `private` for nodes without public addresses. Terraform then needs a route to the network, for example with the module `tailscale-subnet-router`, unless the cluster has a public endpoint. It cannot change later."
  type        = string
  default     = null

  validation {
    condition     = contains(["public", "private"], coalesce(var.topology, "public"))
    error_message = "`topology` must be `public` or `private`."
  }
}

variable "zones" {
  description = "Availability zones with a subnet. Defaults to the first three that offer the machine types `small`, `medium` and `large`. Leave it unset with `network`."
  type        = list(string)
  default     = null

  validation {
    condition     = var.zones == null || try(length(var.zones) >= 1 && length(var.zones) <= 8 && length(distinct(var.zones)) == length(var.zones), false)
    error_message = "`zones` must contain 1 to 8 different zones."
  }
}

variable "ingress_allowed_cidrs" {
  description = "CIDR blocks allowed to reach ports 80 and 443 of the ingress load balancer. Defaults to `0.0.0.0/0`."
  type        = list(string)
  default     = null

  validation {
    condition     = alltrue([for range in coalesce(var.ingress_allowed_cidrs, []) : can(cidrnetmask(range))])
    error_message = "`ingress_allowed_cidrs` must contain IPv4 CIDR blocks, such as `203.0.113.0/24`, or `203.0.113.7/32` for a single address."
  }
}

################################################################################
# DNS
################################################################################

variable "dns" {
  description = "DNS records for the ingress load balancer, each in an existing zone. `record` is `@` for the apex, and can be a wildcard such as `*.shop`. `provider_type` is the cloud of the zone, and defaults to the region's. For failover between regions, give all the same record, and set `failover` to `PRIMARY` in one and `SECONDARY` in the others. The primary needs a `health_check`. Records with the same `health_check` share one."
  type = list(object({
    provider_type = optional(string)
    zone          = string
    record        = optional(string, "@")
    failover      = optional(string)
    health_check = optional(object({
      path              = optional(string, "/healthz")
      failure_threshold = optional(number, 3)
      request_interval  = optional(number, 10)
    }))
  }))
  default  = []
  nullable = false

  validation {
    condition     = alltrue([for dns in var.dns : contains(["PRIMARY", "SECONDARY"], coalesce(dns.failover, "PRIMARY"))])
    error_message = "`failover` must be `PRIMARY` or `SECONDARY`."
  }

  validation {
    condition     = alltrue([for dns in var.dns : contains([10, 30], try(dns.health_check.request_interval, 10))])
    error_message = "`health_check.request_interval` must be 10 or 30 seconds."
  }

  validation {
    condition     = alltrue([for dns in var.dns : dns.failover != "PRIMARY" || dns.health_check != null])
    error_message = "A `PRIMARY` record needs a health check for failover. Add `health_check = {}` to use the defaults."
  }
}

################################################################################
# Other attributes of the resource
################################################################################

# BEGIN attributes, which `make docs` derives from the provider

variable "ingress_idle_timeout_seconds" {
  description = "Seconds after which the ingress load balancer closes an idle connection, from 30 to 600. DigitalOcean documents it only for HTTP, so clients should also send keepalives. Defaults to 600. Only supported on DigitalOcean."
  type        = number
  default     = null
}

variable "ingress_proxy_protocol" {
  description = "Whether the ingress load balancer sends the address of each client to the nodes, with the PROXY protocol: version 2 on AWS, and version 1 on other clouds. Your ingress controller must accept the protocol on both node ports before you enable it. A change applies to new connections. Defaults to `false`. Not supported on Docker."
  type        = bool
  default     = null
}

variable "ingress_size_unit" {
  description = "Number of nodes of the ingress load balancer, from 1 to 100. Each is billed, and holds 10,000 connections. You can change it once an hour. Defaults to 1. Only supported on DigitalOcean."
  type        = number
  default     = null
}

variable "ports" {
  description = "Host ports for ports `80` and `443` of the ingress load balancer. Defaults to `{ \"80\" = 8080, \"443\" = 8443 }`. Only supported on Docker."
  type        = map(number)
  default     = null
}

variable "provider_region" {
  description = "Cloud region, such as `us-east-1`, or one of the provider's names, such as `nyc1`. Defaults to the one that `name` stands for. A change replaces the resource."
  type        = string
  default     = null
}

variable "public_ingress" {
  description = "Whether the ingress load balancer has a public address. Defaults to `false` in a private region, otherwise to `true`. If you change it, the load balancer is replaced and gets a new address. Only supported on AWS and Google Cloud."
  type        = bool
  default     = null
}

variable "single_nat_gateway" {
  description = "Whether a private region has one NAT gateway instead of one in each availability zone. This costs less, but an outage of that zone disconnects all nodes from the internet. Defaults to `false`."
  type        = bool
  default     = null
}

variable "tags" {
  description = "Tags for all cloud resources of the region. They override the provider's `default_tags`."
  type        = map(string)
  default     = null
}

variable "network" {
  description = "Existing network to use instead of a new one. The provider creates load balancers, nodes and security groups in it, and deletes them with the region and its clusters. It does not change routes or gateways. Only supported on AWS."
  type = object({
    id                = string
    public_subnet_ids = optional(map(string))
    subnet_ids        = map(string)
  })
  default = null
}

variable "timeouts" {
  description = "Timeouts of operations, such as `30m`, `1h30m` or `90s`. `timeouts` only takes the keys `create`, `delete`, `read`, `update`."
  type        = map(string)
  default     = null

  validation {
    condition     = length(setsubtract(try(keys(var.timeouts), []), ["create", "delete", "read", "update"])) == 0
    error_message = "`timeouts` only takes the keys `create`, `delete`, `read`, `update`."
  }
}

# END attributes
