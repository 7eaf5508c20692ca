variable "bucket" {
  description = "Name of the bucket, globally unique."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$", var.bucket))
    error_message = "`bucket` must have 3 to 63 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }

  validation {
    condition     = !can(regex("^(xn--|sthree-|amzn-s3-demo-)|(-s3alias|--ol-s3|--x-s3|--table-s3|-an)$", var.bucket))
    error_message = "`bucket` has a prefix or suffix that S3 reserves, such as `-an`."
  }
}

variable "region" {
  description = "AWS region of the bucket and its key."
  type        = string
}

variable "noncurrent_days" {
  description = "Days to keep overwritten states."
  type        = number
  default     = 90

  validation {
    condition     = var.noncurrent_days >= 7 && floor(var.noncurrent_days) == var.noncurrent_days
    error_message = "`noncurrent_days` must be a whole number, at least 7, so that there is time to restore a state."
  }
}

variable "tags" {
  description = "Tags for all resources, in addition to the provider's `default_tags`."
  type        = map(string)
  default     = {}
}
