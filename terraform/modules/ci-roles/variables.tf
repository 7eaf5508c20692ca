variable "environment" {
  description = "Name of the environment. It is part of all resource names."
  type        = string
}

variable "account_id" {
  description = "ID of the AWS account."
  type        = string

  validation {
    condition     = can(regex("^[0-9]{12}$", var.account_id))
    error_message = "`account_id` must have 12 digits."
  }
}

variable "ci" {
  description = "Repository whose jobs get the roles. `provider` is `github` or `gitlab`, and `repository` is its path on `host`, with the same capitalization. Set `create_oidc_provider` to `false` if the account already has the OIDC provider of that host."
  type = object({
    provider             = string
    host                 = string
    repository           = string
    branch               = optional(string, "main")
    create_oidc_provider = optional(bool, true)
  })

  validation {
    condition     = contains(["github", "gitlab"], var.ci.provider) && can(regex("^[\\w.-]+(/[\\w.-]+)+$", var.ci.repository)) && can(regex("^[\\w./-]+$", var.ci.branch))
    error_message = "`ci` needs the provider `github` or `gitlab`, and a repository such as `acme/infrastructure`. Wildcards are not allowed."
  }
}

variable "state_buckets" {
  description = "Names of the buckets with the Terraform states."
  type        = list(string)
}

variable "state_key_arns" {
  description = "ARNs of the KMS keys of those buckets."
  type        = list(string)
}

variable "bucket_prefix" {
  description = "Start of the names of the environment's buckets, before `-ENVIRONMENT-`."
  type        = string
  default     = "inferadb"
  nullable    = false
}

variable "zone_id" {
  description = "ID of the environment's hosted zone, or `null` for none."
  type        = string
  default     = null
}

variable "drill_regions" {
  description = "Names of the temporary regions of drills. CI can delete no other region's backups."
  type        = set(string)
  default     = []
  nullable    = false
}
