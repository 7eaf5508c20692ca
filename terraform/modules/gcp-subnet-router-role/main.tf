resource "aws_iam_role" "this" {
  name                 = "${var.name}-subnet-router"
  permissions_boundary = var.permissions_boundary

  # AWS knows Google's issuer. It reads the claim `azp` as `aud`, and `aud` as `oaud`.
  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { Federated = "accounts.google.com" }
      Action    = "sts:AssumeRoleWithWebIdentity"
      Condition = {
        StringEquals = {
          "accounts.google.com:aud"  = var.service_account_id
          "accounts.google.com:oaud" = "sts.amazonaws.com"
          "accounts.google.com:sub"  = var.service_account_id
        }
      }
    }]
  })
}

resource "aws_iam_role_policy" "oauth_secret" {
  name = "oauth-secret"
  role = aws_iam_role.this.id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect   = "Allow"
      Action   = "secretsmanager:GetSecretValue"
      Resource = "arn:aws:secretsmanager:${var.aws_region}:*:secret:${var.oauth_secret}-??????"
    }]
  })

  lifecycle {
    # An existing policy keeps its name, because another name replaces the policy.
    ignore_changes = [name]
  }
}

moved {
  from = aws_iam_role_policy.auth_key
  to   = aws_iam_role_policy.oauth_secret
}
