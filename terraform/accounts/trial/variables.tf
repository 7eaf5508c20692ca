variable "environment" {
  description = "Name of the environment that uses this account."
  type        = string
}

variable "shared_account" {
  description = "Whether other environments may use the same AWS account. Only tags and names then separate them."
  type        = bool
  default     = false
  nullable    = false
}

variable "allowed_account_ids" {
  description = "AWS accounts that Terraform can use. With credentials of another account, it stops without any changes. Defaults to all accounts."
  type        = list(string)
  default     = null
}

variable "provider_region" {
  description = "AWS region of the state bucket."
  type        = string
  default     = "us-east-1"
}

variable "state_bucket" {
  description = "Name of the bucket for Terraform states, globally unique."
  type        = string
}

variable "bucket_prefix" {
  description = "`bucket_prefix` of the environment. Its roles can only use buckets whose names start with `BUCKET_PREFIX-ENVIRONMENT-`."
  type        = string
  default     = "inferadb"
  nullable    = false
}

variable "zone" {
  description = "Domain of the environment's public DNS zone, or `null` to create none."
  type        = string
  default     = null
}

variable "delegations" {
  description = "Name servers of the zones that other accounts have below `zone`, by domain. Remove an entry before you delete its zone, or anybody can take over the domain."
  type        = map(list(string))
  default     = {}
  nullable    = false

  validation {
    condition     = alltrue([for domain in keys(var.delegations) : try(endswith(domain, ".${var.zone}"), false)])
    error_message = "Each domain in `delegations` must be a subdomain of `zone`."
  }
}

variable "incident_email" {
  description = "Email address to which certificate authorities report rejected requests."
  type        = string
  default     = null
}

variable "activate_cost_tag" {
  description = "Whether to activate the cost allocation tag `inferadb.com/environment`. Enable it some hours after the first environment was created, when AWS has detected the tag. In an organization, only the management account can do it."
  type        = bool
  default     = false
}
