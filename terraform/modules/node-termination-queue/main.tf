locals {
  name      = "${var.environment}-${var.region}-node-termination"
  partition = split(":", var.oidc_provider_arn)[1]
  account   = split(":", var.oidc_provider_arn)[4]

  # aws/aws-node-termination-handler, pkg/monitor/sqsevent/sqs-monitor.go. Events have no tags, so the handler selects its
  # cluster's instances.
  events = {
    hook      = { source = ["aws.autoscaling"], detail-type = ["EC2 Instance-terminate Lifecycle Action"] }
    rebalance = { source = ["aws.ec2"], detail-type = ["EC2 Instance Rebalance Recommendation"] }
    spot      = { source = ["aws.ec2"], detail-type = ["EC2 Spot Instance Interruption Warning"] }
  }
}

resource "aws_sqs_queue" "this" {
  region                    = var.provider_region
  name                      = local.name
  message_retention_seconds = 300  # later, the instance is gone
  sqs_managed_sse_enabled   = true # EventBridge cannot use the KMS key `aws/sqs`
  tags                      = var.tags
}

resource "aws_cloudwatch_event_rule" "this" {
  for_each = local.events

  region        = var.provider_region
  name          = "${var.environment}-${var.region}-node-${each.key}"
  description   = "${one(each.value.detail-type)} for the cluster ${var.cluster_name}"
  event_pattern = jsonencode(each.value)
  tags          = var.tags
}

resource "aws_sqs_queue_policy" "this" {
  region    = var.provider_region
  queue_url = aws_sqs_queue.this.url

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { Service = "events.amazonaws.com" }
      Action    = "sqs:SendMessage"
      Resource  = aws_sqs_queue.this.arn
      # Otherwise, a rule in any account could have nodes drained.
      Condition = { ArnEquals = { "aws:SourceArn" = [for rule in aws_cloudwatch_event_rule.this : rule.arn] } }
    }]
  })
}

resource "aws_cloudwatch_event_target" "this" {
  for_each = local.events

  region = var.provider_region
  rule   = aws_cloudwatch_event_rule.this[each.key].name
  arn    = aws_sqs_queue.this.arn
}

module "role" {
  source = "../pod-role"

  name                 = "${var.environment}-${var.region}-node-termination-handler"
  oidc_provider_arn    = var.oidc_provider_arn
  namespace            = "node-termination-handler"
  service_account      = "node-termination-handler"
  permissions_boundary = var.permissions_boundary
  tags                 = var.tags

  # The calls in sqs-monitor.go. The GitOps tree does not enable heartbeats, which make others.
  policies = {
    node-termination-handler = jsonencode({
      Version = "2012-10-17"
      Statement = [
        {
          Sid      = "Queue"
          Effect   = "Allow"
          Action   = ["sqs:DeleteMessage", "sqs:ReceiveMessage"]
          Resource = aws_sqs_queue.this.arn
        },
        {
          Sid      = "Find"
          Effect   = "Allow"
          Action   = ["ec2:DescribeInstances"]
          Resource = "*"
        },
        {
          Sid      = "Hooks"
          Effect   = "Allow"
          Action   = ["autoscaling:CompleteLifecycleAction"]
          Resource = "arn:${local.partition}:autoscaling:${var.provider_region}:${local.account}:autoScalingGroup:*"
          Condition = {
            StringEquals = {
              "aws:ResourceTag/inferadb.com/environment" = var.environment
              "aws:ResourceTag/inferadb.com/region"      = var.region
              "aws:ResourceTag/inferadb.com/cluster"     = var.cluster_name
            }
          }
        },
      ]
    })
  }
}
