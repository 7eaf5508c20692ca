variable "url" {
  description = "`oidc_issuer_url` of the cluster."
  type        = string

  validation {
    condition     = var.bucket == null ? true : var.url == "https://${var.bucket}.s3.${var.provider_region}.amazonaws.com"
    error_message = "With `bucket`, `url` must be `https://BUCKET.s3.REGION.amazonaws.com`. Otherwise IAM would trust the documents of someone else."
  }
}

variable "documents" {
  description = "`oidc_documents` of the cluster."
  type        = map(string)
}

variable "bucket" {
  description = "Name of the public bucket to create, or `null` if you publish the documents yourself. It must be known during plan."
  type        = string
  default     = null

  validation {
    condition     = var.bucket == null || can(regex("^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$", var.bucket))
    error_message = "`bucket` must have 3 to 63 lowercase letters, digits and hyphens. S3's certificate does not cover names with dots."
  }
}

variable "provider_region" {
  description = "AWS region of the bucket, such as `us-east-1`."
  type        = string

  validation {
    condition     = can(regex("^[a-z]{2,4}(-[a-z]+)+-[0-9]$", var.provider_region))
    error_message = "`provider_region` must be the name of an AWS region, such as `us-east-1`."
  }
}

variable "tags" {
  description = "Tags for all resources, in addition to the provider's `default_tags`."
  type        = map(string)
  default     = {}
}
