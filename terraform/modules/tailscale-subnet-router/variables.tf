variable "name" {
  description = "Name of the routers in AWS and in the tailnet, such as `production-nyc1`."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$", var.name))
    error_message = "`name` must have 1 to 32 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }
}

variable "provider_region" {
  description = "AWS region of the network, such as `us-east-1`. Defaults to the provider's region."
  type        = string
  default     = null

  validation {
    condition     = var.provider_region == null || can(regex("^[a-z]{2,4}(-[a-z]+)+-[0-9]$", var.provider_region))
    error_message = "`provider_region` must be the name of an AWS region, such as `us-east-1`."
  }
}

variable "network_id" {
  description = "ID of the VPC: the output `network_id` of the module `region`."
  type        = string
}

variable "subnet_ids" {
  description = "Subnets that get a router each. The keys are arbitrary, such as the zone. Use two subnets from the output `subnet_ids` or, in a private region, `public_subnet_ids` of the module `region`, so that access survives the loss of a zone."
  type        = map(string)

  validation {
    condition     = length(var.subnet_ids) >= 1
    error_message = "`subnet_ids` must contain at least one subnet."
  }
}

variable "public" {
  description = "Whether the routers have public addresses. Without them, they cannot relay for other regions."
  type        = bool
  default     = true
}

variable "routes" {
  description = "CIDR blocks that are reachable through the routers, such as the region's `cidr_block`. Pods and services are not reachable if Cilium uses a tunnel."
  type        = list(string)

  validation {
    condition     = length(var.routes) > 0 && alltrue([for route in var.routes : can(cidrnetmask(route))])
    error_message = "`routes` must contain at least one IPv4 CIDR block, such as the region's `cidr_block`."
  }
}

variable "oauth_secret" {
  description = "Name of the secret in AWS Secrets Manager whose JSON property `client_secret` belongs to a Tailscale OAuth client, in the routers' region. Terraform does not create it, so that the value is not in the state. The client needs the scope `auth_keys` for `advertised_tags`."
  type        = string

  validation {
    condition     = can(regex("^[A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*$", var.oauth_secret)) && !startswith(var.oauth_secret, "tskey-")
    error_message = "`oauth_secret` must be the secret's name, such as `inferadb/production/tailscale-router`, not its value."
  }
}

variable "advertised_tags" {
  description = "Tailscale tags of the routers. Give each environment its own, because a tag decides which routes are approved."
  type        = list(string)

  validation {
    condition     = alltrue([for tag in var.advertised_tags : can(regex("^tag:[a-z][a-z0-9-]*$", tag))])
    error_message = "`advertised_tags` must have the form `tag:subnet-router-staging`."
  }
}

variable "instance_type" {
  description = "EC2 instance type of the routers. It must match `architecture`."
  type        = string
  default     = "t4g.micro"
}

variable "architecture" {
  description = "CPU architecture of `instance_type`: `arm64` or `x86_64`."
  type        = string
  default     = "arm64"

  validation {
    condition     = contains(["arm64", "x86_64"], var.architecture)
    error_message = "`architecture` must be `arm64` or `x86_64`."
  }
}

variable "permissions_boundary" {
  description = "ARN of the policy that limits the permissions of the routers' role."
  type        = string
  default     = null
}

variable "tags" {
  description = "Tags for all resources, in addition to the provider's `default_tags`."
  type        = map(string)
  default     = {}
}
