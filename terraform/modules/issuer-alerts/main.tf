data "aws_partition" "this" {}

data "aws_caller_identity" "this" {}

data "aws_region" "this" {}

locals {
  account = data.aws_caller_identity.this.account_id

  # Terraform's role for regions can change only rules and buckets whose names start otherwise.
  name = "inferadb-issuers-${var.environment}"
}

resource "aws_s3_bucket" "trail" {
  # With its region, because the bucket in a lost one keeps its name.
  bucket        = "${local.name}-${local.account}-${substr(sha256(data.aws_region.this.region), 0, 6)}"
  force_destroy = true # CloudTrail's event history has the same events
}

resource "aws_s3_bucket_lifecycle_configuration" "trail" {
  bucket = aws_s3_bucket.trail.bucket

  rule {
    id     = "old-events"
    status = "Enabled"

    filter {}

    expiration {
      days = 90
    }
  }
}

resource "aws_s3_bucket_policy" "trail" {
  bucket = aws_s3_bucket.trail.bucket

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "Trail"
      Effect    = "Allow"
      Principal = { Service = "cloudtrail.amazonaws.com" }
      Action    = ["s3:GetBucketAcl", "s3:PutObject"]
      Resource  = [aws_s3_bucket.trail.arn, "${aws_s3_bucket.trail.arn}/AWSLogs/${local.account}/*"]
      Condition = {
        ArnLike = { "aws:SourceArn" = "arn:${data.aws_partition.this.partition}:cloudtrail:*:${local.account}:trail/${local.name}" }
      }
    }]
  })
}

resource "aws_cloudtrail" "this" {
  name                  = local.name
  s3_bucket_name        = aws_s3_bucket_policy.trail.bucket
  is_multi_region_trail = true

  event_selector {
    read_write_type = "WriteOnly"
  }
}

resource "aws_sns_topic" "this" {
  for_each = var.regions

  region = each.key
  name   = local.name
}

resource "aws_sns_topic_policy" "this" {
  for_each = var.regions

  region = each.key
  arn    = aws_sns_topic.this[each.key].arn

  # EventBridge sets no condition keys when it publishes to SNS.
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "Rule"
      Effect    = "Allow"
      Principal = { Service = "events.amazonaws.com" }
      Action    = "sns:Publish"
      Resource  = aws_sns_topic.this[each.key].arn
    }]
  })
}

resource "aws_sns_topic_subscription" "this" {
  for_each = var.regions

  region    = each.key
  topic_arn = aws_sns_topic.this[each.key].arn
  protocol  = "email"
  endpoint  = var.email
}

resource "aws_cloudwatch_event_rule" "this" {
  for_each = var.regions

  region      = each.key
  name        = local.name
  description = "Changes that let somebody write to the bucket of an OIDC issuer"

  event_pattern = jsonencode({
    source      = ["aws.s3"]
    detail-type = ["AWS API Call via CloudTrail"]
    detail = {
      eventName         = ["DeleteBucket", "DeleteBucketPolicy", "PutBucketPolicy"]
      requestParameters = { bucketName = [{ prefix = "inferadb-oidc-" }] }
    }
  })
}

resource "aws_cloudwatch_event_target" "this" {
  for_each = var.regions

  region = each.key
  rule   = aws_cloudwatch_event_rule.this[each.key].name
  arn    = aws_sns_topic_policy.this[each.key].arn
}
