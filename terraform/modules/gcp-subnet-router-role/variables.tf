variable "name" {
  description = "Name of the routers, such as `production-sfo1`."
  type        = string
}

variable "service_account_id" {
  description = "Output `service_account_id` of the routers."
  type        = string
}

variable "oauth_secret" {
  description = "Name of the secret with the routers' OAuth client."
  type        = string
}

variable "aws_region" {
  description = "AWS region of the secret, such as `us-west-2`."
  type        = string

  validation {
    condition     = can(regex("^[a-z]{2,4}(-[a-z]+)+-[0-9]$", var.aws_region))
    error_message = "`aws_region` must be the name of an AWS region, such as `us-east-1`."
  }
}

variable "permissions_boundary" {
  description = "ARN of the policy that limits the permissions of the role."
  type        = string
  default     = null
}
