variable "name" {
  description = "Name of the region, such as `nyc1`."
  type        = string
  default     = null

  validation {
    condition     = var.name != null && can(regex("^[a-z0-9]([a-z0-9-]{0,22}[a-z0-9])?$", var.name))
    error_message = "`name` is not set, or does not have 1 to 24 lowercase letters, digits and hyphens. Set its default in `variables.tf`, such as `\"nyc1\"`."
  }
}

variable "provider_region" {
  description = "DigitalOcean region."
  type        = string
  default     = null

  validation {
    condition     = var.provider_region != null && can(regex("^[a-z]{3}[0-9]$", var.provider_region))
    error_message = "`provider_region` is not set, or not a DigitalOcean region. Set its default in `variables.tf`, such as `\"nyc1\"`."
  }
}

variable "aws_region" {
  description = "Nearby AWS region, for the region's secrets and buckets (ADR 0089)."
  type        = string
  default     = null

  validation {
    condition     = var.aws_region != null && can(regex("^[a-z]{2,4}(-[a-z]+)+-[0-9]$", var.aws_region))
    error_message = "`aws_region` is not set, or not an AWS region. Set its default in `variables.tf`, such as `\"us-east-1\"`."
  }
}

variable "backup_replica_region" {
  description = "AWS region of the backup replica. It must differ from `aws_region`."
  type        = string
  default     = null

  validation {
    condition     = var.backup_replica_region != null && can(regex("^[a-z]{2,4}(-[a-z]+)+-[0-9]$", var.backup_replica_region))
    error_message = "`backup_replica_region` is not set, or not an AWS region. Set its default in `variables.tf`, such as `\"us-west-2\"`."
  }
}
