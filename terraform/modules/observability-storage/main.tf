locals {
  buckets = { for store in keys(var.stores) : store => "${var.bucket_prefix}-${var.environment}-${var.region}-${store}" }

  # If a bucket is deleted, any account can take its name.
  in_own_account = { StringEquals = { "s3:ResourceAccount" = split(":", var.oidc_provider_arn)[4] } }
}

resource "aws_s3_bucket" "this" {
  for_each = local.buckets

  region        = var.provider_region
  bucket        = each.value
  force_destroy = var.force_destroy
  tags          = merge(var.tags, { store = each.key })
}

resource "aws_s3_bucket_server_side_encryption_configuration" "this" {
  for_each = local.buckets

  region = var.provider_region
  bucket = aws_s3_bucket.this[each.key].bucket

  rule {
    bucket_key_enabled = var.kms_key_arn != null

    apply_server_side_encryption_by_default {
      sse_algorithm     = var.kms_key_arn == null ? "AES256" : "aws:kms"
      kms_master_key_id = var.kms_key_arn
    }
  }
}

resource "aws_s3_bucket_public_access_block" "this" {
  for_each = local.buckets

  region = var.provider_region
  bucket = aws_s3_bucket.this[each.key].bucket

  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

resource "aws_s3_bucket_policy" "this" {
  for_each = local.buckets

  region = var.provider_region
  bucket = aws_s3_bucket.this[each.key].bucket

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "OnlyOverTls"
      Effect    = "Deny"
      Principal = "*"
      Action    = "s3:*"
      Resource  = ["arn:aws:s3:::${each.value}", "arn:aws:s3:::${each.value}/*"]
      Condition = { Bool = { "aws:SecureTransport" = "false" } }
    }]
  })

  depends_on = [aws_s3_bucket_public_access_block.this]
}

# The stores delete expired objects themselves. This rule deletes what they missed, and must not run first: queries fail if an
# indexed object is missing.
resource "aws_s3_bucket_lifecycle_configuration" "this" {
  for_each = local.buckets

  region = var.provider_region
  bucket = aws_s3_bucket.this[each.key].bucket

  rule {
    id     = "expire"
    status = "Enabled"

    filter {}

    expiration {
      days = var.stores[each.key].retention_days + var.stores[each.key].margin_days
    }

    abort_incomplete_multipart_upload {
      days_after_initiation = 7
    }
  }
}

# One role per store that can only access its own bucket.
module "role" {
  source   = "../pod-role"
  for_each = local.buckets

  name                 = "${var.environment}-${var.region}-${each.key}"
  oidc_provider_arn    = var.oidc_provider_arn
  namespace            = var.namespace
  service_account      = coalesce(var.stores[each.key].service_account, each.key)
  permissions_boundary = var.permissions_boundary
  tags                 = var.tags

  policies = {
    store = jsonencode({
      Version = "2012-10-17"
      Statement = concat([
        {
          Sid       = "List"
          Effect    = "Allow"
          Action    = ["s3:ListBucket", "s3:GetBucketLocation"]
          Resource  = "arn:aws:s3:::${each.value}"
          Condition = local.in_own_account
        },
        {
          Sid       = "Objects"
          Effect    = "Allow"
          Action    = ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"]
          Resource  = "arn:aws:s3:::${each.value}/*"
          Condition = local.in_own_account
        },
        ], var.kms_key_arn == null ? [] : [
        {
          Sid      = "Key"
          Effect   = "Allow"
          Action   = ["kms:Decrypt", "kms:GenerateDataKey"]
          Resource = var.kms_key_arn
        },
      ])
    })
  }
}
