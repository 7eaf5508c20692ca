data "aws_partition" "this" {}

locals {
  iam     = "arn:${data.aws_partition.this.partition}:iam:"
  arn     = "arn:${data.aws_partition.this.partition}:s3:::${aws_s3_bucket.this.bucket}"
  sources = [for id in var.source_account_id[*] : "${local.iam}:${id}:root"]
  readers = concat(local.sources, [for id in var.reader_account_ids : "${local.iam}:${id}:root"])

  only_over_tls = {
    Sid       = "OnlyOverTls"
    Effect    = "Deny"
    Principal = "*"
    Action    = "s3:*"
    Resource  = [local.arn, "${local.arn}/*"]
    Condition = { Bool = { "aws:SecureTransport" = "false" } }
  }

  # The role does not exist yet, so it cannot be the principal. `s3:ReplicateDelete` only hides an object.
  replicate = [for source in local.sources : {
    Sid       = "Replicate"
    Effect    = "Allow"
    Principal = { AWS = source }
    Action    = ["s3:ReplicateDelete", "s3:ReplicateObject", "s3:ReplicateTags"]
    Resource  = "${local.arn}/*"
    Condition = { ArnLike = { "aws:PrincipalArn" = "${local.iam}:${var.source_account_id}:role/inferadb-replication-*" } }
  }]

  read = [for index, reader in local.readers : {
    Sid       = "Read${index}"
    Effect    = "Allow"
    Principal = { AWS = reader }
    Action = [
      "s3:GetBucketObjectLockConfiguration",
      "s3:GetBucketVersioning",
      "s3:GetObject",
      "s3:GetObjectVersion",
      "s3:ListBucket",
      "s3:ListBucketVersions",
    ]
    Resource = [local.arn, "${local.arn}/*"]
  }]
}

# New buckets are encrypted, and own the objects that other accounts write.
resource "aws_s3_bucket" "this" {
  bucket = var.name
  tags   = var.tags
}

resource "aws_s3_bucket_versioning" "this" {
  bucket = aws_s3_bucket.this.bucket

  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_s3_bucket_object_lock_configuration" "this" {
  bucket = aws_s3_bucket_versioning.this.bucket

  rule {
    default_retention {
      mode = "GOVERNANCE"
      days = var.noncurrent_days
    }
  }
}

resource "aws_s3_bucket_public_access_block" "this" {
  bucket = aws_s3_bucket.this.bucket

  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

resource "aws_s3_bucket_policy" "this" {
  bucket = aws_s3_bucket_public_access_block.this.bucket

  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = concat([local.only_over_tls], local.replicate, local.read)
  })
}

resource "aws_s3_bucket_lifecycle_configuration" "this" {
  bucket = aws_s3_bucket_versioning.this.bucket

  rule {
    id = "old-versions"
    # After the loss of the source account, hidden versions may be all that is left.
    status = var.source_account_id == null ? "Disabled" : "Enabled"

    filter {}

    expiration {
      expired_object_delete_marker = true
    }

    noncurrent_version_expiration {
      noncurrent_days = var.noncurrent_days
    }
  }
}
