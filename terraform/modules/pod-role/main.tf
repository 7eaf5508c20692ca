# An IAM role that the pods of one service account can assume.

locals {
  # Condition keys start with the URL of the issuer, which the ARN contains.
  issuer = element(split(":oidc-provider/", var.oidc_provider_arn), 1)
}

resource "aws_iam_role" "this" {
  name                 = var.name
  description          = "Pods of the service account ${var.service_account} in the namespace ${var.namespace}"
  permissions_boundary = var.permissions_boundary
  tags                 = var.tags

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { Federated = var.oidc_provider_arn }
      Action    = "sts:AssumeRoleWithWebIdentity"
      Condition = {
        StringEquals = {
          "${local.issuer}:aud" = "sts.amazonaws.com"
          "${local.issuer}:sub" = "system:serviceaccount:${var.namespace}:${var.service_account}"
        }
      }
    }]
  })
}

resource "aws_iam_role_policy" "this" {
  for_each = var.policies

  name   = each.key
  role   = aws_iam_role.this.name
  policy = each.value
}

# The provider `inferadb` recognizes its objects by these tags, so no policy may let a pod write them.
resource "aws_iam_role_policy" "reserved_tags" {
  name = "inferadb-reserved-tags"
  role = aws_iam_role.this.name

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Deny"
      Action    = "*"
      Resource  = "*"
      Condition = { "ForAnyValue:StringLike" = { "aws:TagKeys" = "inferadb.com/*" } }
    }]
  })
}
