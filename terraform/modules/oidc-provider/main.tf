locals {
  buckets = toset(var.bucket[*])
  paths   = [".well-known/openid-configuration", "openid/v1/jwks"]
}

resource "aws_s3_bucket" "this" {
  for_each = local.buckets

  region        = var.provider_region
  bucket        = each.key
  force_destroy = true # the cluster has the originals
  tags          = var.tags
}

resource "aws_s3_bucket_public_access_block" "this" {
  for_each = local.buckets

  region = var.provider_region
  bucket = aws_s3_bucket.this[each.key].bucket

  block_public_acls       = true
  block_public_policy     = false
  ignore_public_acls      = true
  restrict_public_buckets = false
}

# Keeps the evidence if somebody replaces the keys.
resource "aws_s3_bucket_versioning" "this" {
  for_each = local.buckets

  region = var.provider_region
  bucket = aws_s3_bucket_public_access_block.this[each.key].bucket

  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_s3_bucket_policy" "this" {
  for_each = local.buckets

  region = var.provider_region
  bucket = aws_s3_bucket.this[each.key].bucket

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Sid       = "Documents"
        Effect    = "Allow"
        Principal = "*"
        Action    = ["s3:GetObject"]
        Resource  = [for path in local.paths : "${aws_s3_bucket.this[each.key].arn}/${path}"]
      },
      {
        Sid       = "NoWrites"
        Effect    = "Deny"
        Principal = "*"
        Action    = ["s3:PutObject", "s3:ReplicateObject"]
        Resource  = ["${aws_s3_bucket.this[each.key].arn}/*"]
      },
    ]
  })

  # Terraform then deletes the policy before it writes a document (docs/architecture-decisions/clouds.md).
  lifecycle {
    replace_triggered_by = [aws_s3_object.this]
  }

  # S3 refuses a public policy for a moment after the block is lifted, and the provider does not retry. The documents come later:
  # they wait for the cluster, and until versioning is stable.
  depends_on = [aws_s3_object.this]
}

resource "aws_s3_object" "this" {
  for_each = toset(var.bucket == null ? [] : local.paths)

  region                 = var.provider_region
  bucket                 = aws_s3_bucket_versioning.this[var.bucket].bucket
  key                    = each.key
  content                = var.documents[each.key]
  content_type           = "application/json"
  server_side_encryption = "AES256"
  etag                   = md5(var.documents[each.key]) # so that a plan shows replaced keys
}

resource "aws_iam_openid_connect_provider" "this" {
  url            = var.url
  client_id_list = ["sts.amazonaws.com"]
  # A root CA of S3. IAM ignores it for CAs that AWS trusts, but without one it contacts the issuer at once.
  thumbprint_list = ["9e99a48a9960b14926bb7f3b02e22da2b0ab7280"]
  tags            = var.tags

  # Any account can take the name of a bucket that does not exist.
  depends_on = [aws_s3_bucket_policy.this]
}
