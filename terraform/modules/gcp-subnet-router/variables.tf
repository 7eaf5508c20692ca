variable "name" {
  description = "Name of the routers in the cloud and in the tailnet, such as `production-sfo1`."
  type        = string

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]{1,25}[a-z0-9]$", var.name))
    error_message = "`name` must have 3 to 27 lowercase letters, digits and hyphens, start with a letter, and end with a letter or digit."
  }
}

variable "network_id" {
  description = "ID of the network: the output `network_id` of the module `region`."
  type        = string
}

variable "subnet_ids" {
  description = "Subnet of each zone that gets a router. Use two entries of the output `subnet_ids` of the module `region`, so that access survives the loss of a zone."
  type        = map(string)

  validation {
    condition     = length(var.subnet_ids) >= 1
    error_message = "`subnet_ids` must contain at least one subnet."
  }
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
  description = "Name of the secret whose JSON property `client_secret` belongs to a Tailscale OAuth client. Terraform does not create it, so that the value is not in the state. The client needs the scope `auth_keys` for `advertised_tags`."
  type        = string

  validation {
    condition     = can(regex("^[A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*$", var.oauth_secret)) && !startswith(var.oauth_secret, "tskey-")
    error_message = "`oauth_secret` must be the secret's name, such as `tailscale-router`, not its value."
  }
}

variable "aws" {
  description = "AWS region of a secret in AWS Secrets Manager, and the role of the module `gcp-subnet-router-role` that reads it. Defaults to a secret in Secret Manager of the project."
  type = object({
    region   = string
    role_arn = string
  })
  default = null
}

variable "advertised_tags" {
  description = "Tailscale tags of the routers. Give each environment its own, because a tag decides which routes are approved."
  type        = list(string)

  validation {
    condition     = alltrue([for tag in var.advertised_tags : can(regex("^tag:[a-z][a-z0-9-]*$", tag))])
    error_message = "`advertised_tags` must have the form `tag:subnet-router-staging`."
  }
}

variable "machine_type" {
  description = "Machine type of the routers, with x86 processors."
  type        = string
  default     = "e2-micro"
}
