variable "profile" {
  description = "Profile of the environment: `dev`, `trial`, `staging` or `production`."
  type        = string

  validation {
    condition     = contains(["dev", "trial", "staging", "production"], var.profile)
    error_message = "`profile` must be `dev`, `trial`, `staging` or `production`."
  }
}

variable "variant" {
  description = "`since-v1.14`, or `until-v1.13` for a cluster that was created with Talos v1.13 or earlier."
  type        = string
  default     = "since-v1.14"
  nullable    = false

  validation {
    condition     = contains(["since-v1.14", "until-v1.13"], var.variant)
    error_message = "`variant` must be `since-v1.14` or `until-v1.13`."
  }
}

variable "directory" {
  description = "Directory with your own patches: `*.yaml` for all nodes, and `control-plane/*.yaml`. They are applied in the order of their names. It need not exist."
  type        = string
  default     = null
}
