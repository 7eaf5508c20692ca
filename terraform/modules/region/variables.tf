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

variable "provider_region" {
  description = "The cloud's name of the region, such as `us-east-1`. Defaults to the predefined region for `name`."
  type        = string
  default     = null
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

variable "network" {
  description = "Existing network to use: its ID, and the ID of a subnet by availability zone. `public_subnet_ids` are for public load balancers of a private region. The region changes nothing in it that it does not remove."
  type = object({
    id                = string
    subnet_ids        = map(string)
    public_subnet_ids = optional(map(string))
  })
  default = null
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

variable "single_nat_gateway" {
  description = "Whether a private region has one NAT gateway instead of one in each availability zone."
  type        = bool
  default     = null
}

variable "public_ingress" {
  description = "Whether the ingress load balancer has a public address. Defaults to `false` in a private region, otherwise to `true`."
  type        = bool
  default     = null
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

variable "ingress_proxy_protocol" {
  description = "Whether the ingress load balancer sends the address of each client with the PROXY protocol. The ingress controller must accept it first. Defaults to `false`. Not supported on `docker`."
  type        = bool
  default     = null
}

variable "ingress_size_unit" {
  description = "Number of nodes of the ingress load balancer. Defaults to 1. Only supported on DigitalOcean."
  type        = number
  default     = null
}

variable "ingress_idle_timeout_seconds" {
  description = "Seconds after which the ingress load balancer closes an idle connection. Defaults to 600. Only supported on DigitalOcean."
  type        = number
  default     = null
}

variable "ports" {
  description = "Host ports for ports `80` and `443` of the ingress load balancer, such as `{ \"80\" = 8080, \"443\" = 8443 }`. Only supported on `docker`. Defaults to the provider's choice."
  type        = map(number)
  default     = null

  validation {
    condition     = alltrue([for port, host in coalesce(var.ports, {}) : contains(["80", "443"], port) && host >= 1 && host <= 65535 && floor(host) == host])
    error_message = "`ports` must map `80` and `443` to host ports from 1 to 65535, such as `{ \"80\" = 8080, \"443\" = 8443 }`."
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
# General
################################################################################

variable "tags" {
  description = "Tags for all objects of the region, in addition to the provider's `default_tags`."
  type        = map(string)
  default     = {}
}

variable "timeouts" {
  description = "Timeouts of the operations, such as `45m`. Defaults to the provider's timeouts."
  type = object({
    create = optional(string)
    read   = optional(string)
    update = optional(string)
    delete = optional(string)
  })
  default = null
}
