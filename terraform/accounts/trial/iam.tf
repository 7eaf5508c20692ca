data "aws_partition" "this" {}

data "aws_caller_identity" "this" {}

# Every role of the environment carries it, so Terraform cannot create a role that is more powerful.
resource "aws_iam_policy" "boundary" {
  name        = "inferadb-${var.environment}-boundary"
  description = "Limits the roles of nodes, pods, backup replication and subnet routers"

  policy = templatefile("${path.module}/../permissions-boundary.json.tftpl", {
    partition     = data.aws_partition.this.partition
    account       = data.aws_caller_identity.this.account_id
    environment   = var.environment
    bucket_prefix = var.bucket_prefix
    state_bucket  = var.state_bucket
    zone          = coalesce(var.zone, "*")
  })
}

data "aws_iam_roles" "markers" {
  path_prefix = "/inferadb/environments/"
}

# Records that the environment uses this account. Unlike policies, Terraform can list roles. Nobody can assume this one.
resource "aws_iam_role" "marker" {
  name        = "inferadb-${var.environment}-account"
  path        = data.aws_iam_roles.markers.path_prefix
  description = "Marks the AWS account of the environment ${var.environment}"

  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Deny", Action = "sts:AssumeRole", Principal = { AWS = "*" } }]
  })

  lifecycle {
    precondition {
      condition     = var.shared_account || length(setsubtract(data.aws_iam_roles.markers.names, ["inferadb-${var.environment}-account"])) == 0
      error_message = "This AWS account already has another environment: it has the IAM role ${join(", ", setsubtract(data.aws_iam_roles.markers.names, ["inferadb-${var.environment}-account"]))}. If you have destroyed that environment, its state bucket and this role are left: follow \"Destroy\" in terraform/accounts/README.md. Otherwise, use one account for each environment, so that a foothold in one cannot reach the other. To accept that risk, set `shared_account = true` for both."
    }
  }
}
