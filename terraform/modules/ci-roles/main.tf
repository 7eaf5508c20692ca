locals {
  is_github     = var.ci.provider == "github"
  github_issuer = var.ci.host == "github.com" ? "token.actions.githubusercontent.com" : "${var.ci.host}/_services/token"
  issuer        = local.is_github ? local.github_issuer : var.ci.host

  # Since July 2026, the tokens of new repositories have an ID after the owner and the name. No name can contain `@`.
  github_repositories = [var.ci.repository, "${replace(var.ci.repository, "/", "@*/")}@*"]
  github_environments = {
    plan  = [var.environment, "${var.environment}-plan"]
    apply = [var.environment]
  }

  # GitLab's subject has no environment. With other branches, whoever can push one would skip the approval.
  subjects = {
    for role, environments in local.github_environments : role => (
      local.is_github
      ? [for pair in setproduct(local.github_repositories, environments) : "repo:${pair[0]}:environment:${pair[1]}"]
      : ["project_path:${var.ci.repository}:ref_type:branch:ref:${var.ci.branch}"]
    )
  }

  policies = {
    for name in fileset("${path.module}/policies", "**/*.json") : trimsuffix(name, ".json") => replace(
      replace(file("${path.module}/policies/${name}"), "ENVIRONMENT", var.environment),
      "BUCKET_PREFIX",
      var.bucket_prefix,
    )
  }

  managed_policies = { for name, policy in local.policies : name => policy if !startswith(name, "other/") }

  # A plan needs no value from Secrets Manager.
  statements = flatten([for name, policy in local.policies : jsondecode(policy).Statement if name != "secrets"])
  reading_statements = [
    for statement in local.statements : merge(statement, {
      Action = [for action in statement.Action : action if can(regex(":(Describe|Get|List|View)", action))]
    })
    if statement.Effect == "Allow"
  ]

  state_buckets = [for bucket in var.state_buckets : "arn:aws:s3:::${bucket}"]
  read_states = [
    {
      Sid      = "ReadStates"
      Effect   = "Allow"
      Action   = ["s3:Get*", "s3:ListBucket", "s3:ListTagsForResource"]
      Resource = concat(local.state_buckets, formatlist("%s/*", local.state_buckets))
    },
    {
      Sid      = "KeysOfStates"
      Effect   = "Allow"
      Action   = ["kms:Decrypt", "kms:GenerateDataKey"]
      Resource = var.state_key_arns
    },
  ]

  # The policy for snapshots of etcd matches these buckets too.
  no_data = {
    Sid      = "NoData"
    Effect   = "Deny"
    Action   = ["s3:GetObject*"]
    Resource = formatlist("arn:aws:s3:::${var.bucket_prefix}-${var.environment}-*-%s", ["etcd/*.snap", "fdb-backup*/*", "loki/*", "pg-*/*", "pv-*/*", "tempo/*", "thanos/*"])
  }

  # Not for plans: the code of a pull request could remove the lock of a running apply.
  lock_states = {
    Sid      = "LockStates"
    Effect   = "Allow"
    Action   = ["s3:DeleteObject", "s3:PutObject"]
    Resource = formatlist("%s/*.tflock", local.state_buckets)
  }

  # Not the account's state, which decides what an administrator's next apply deletes.
  write_states = {
    Sid      = "WriteStatesOfRegions"
    Effect   = "Allow"
    Action   = ["s3:PutObject"]
    Resource = concat(formatlist("%s/regions/*", local.state_buckets), formatlist("%s/drills/*", local.state_buckets))
  }

  drill_backups = [for region in var.drill_regions : "arn:aws:s3:::${var.bucket_prefix}-${var.environment}-${region}-fdb-backup*"]
  keep_backups = {
    Sid    = "KeepBackups"
    Effect = "Deny"
    Action = ["s3:BypassGovernanceRetention"]

    (length(local.drill_backups) == 0 ? "Resource" : "NotResource") = coalescelist(local.drill_backups, ["*"])
  }
}

resource "aws_iam_openid_connect_provider" "this" {
  count = var.ci.create_oidc_provider ? 1 : 0

  url            = "https://${local.issuer}"
  client_id_list = ["sts.amazonaws.com"]
}

resource "aws_iam_role" "this" {
  for_each = local.subjects

  name        = "inferadb-${var.environment}-ci-${each.key}"
  description = "CI jobs of ${var.ci.repository} that ${each.key} the environment ${var.environment}"

  # As long as the longest job: an apply whose credentials expire cannot store its state.
  max_session_duration = 6 * 60 * 60

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { Federated = "arn:aws:iam::${var.account_id}:oidc-provider/${local.issuer}" }
      Action    = "sts:AssumeRoleWithWebIdentity"
      Condition = {
        StringEquals = { "${local.issuer}:aud" = "sts.amazonaws.com" }
        StringLike   = { "${local.issuer}:sub" = each.value }
      }
    }]
  })

  depends_on = [aws_iam_openid_connect_provider.this]
}

resource "aws_iam_role_policy" "plan" {
  name = "plan"
  role = aws_iam_role.this["plan"].name

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = concat(
      [for statement in local.reading_statements : statement if length(statement.Action) > 0],
      [for statement in local.statements : statement if contains(["NoOtherEnvironment", "NoStatesInOtherAccounts"], statement.Sid)],
      local.read_states,
      [local.no_data],
      jsondecode(local.policies["other/no-keys"]).Statement,
    )
  })
}

# Inline, because IAM attaches at most 10 managed policies by default.
resource "aws_iam_role_policy" "apply" {
  name = "apply"
  role = aws_iam_role.this["apply"].name

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = concat(
      jsondecode(local.policies["other/hashicorp-aws"]).Statement,
      local.read_states,
      [local.lock_states, local.write_states, local.keep_backups],
    )
  })

  # The attached policies deny roles without the permissions boundary.
  depends_on = [aws_iam_role_policy_attachment.apply]
}

resource "aws_iam_policy" "apply" {
  for_each = local.managed_policies

  name   = "inferadb-${var.environment}-ci-${each.key}"
  policy = jsonencode(jsondecode(replace(each.value, "ZONE_ID", coalesce(var.zone_id, "none"))))
}

resource "aws_iam_role_policy_attachment" "apply" {
  for_each = local.managed_policies

  role       = aws_iam_role.this["apply"].name
  policy_arn = aws_iam_policy.apply[each.key].arn
}
