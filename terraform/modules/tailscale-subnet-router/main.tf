# Separate instances instead of pods, so that the network is reachable while the cluster is down.

locals {
  relay_port = 40000
}

# AWS' parameter for the latest Amazon Linux image.
data "aws_ssm_parameter" "image" {
  region = var.provider_region
  name   = "/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-${var.architecture}"
}

resource "aws_security_group" "this" {
  region      = var.provider_region
  name_prefix = "${var.name}-"
  description = "Tailscale subnet routers of ${var.name}"
  vpc_id      = var.network_id
  tags        = merge(var.tags, { Name = var.name })

  lifecycle {
    create_before_destroy = true
  }
}

# Allows direct connections. Without it, all traffic goes through Tailscale's relays.
resource "aws_vpc_security_group_ingress_rule" "wireguard" {
  region            = var.provider_region
  security_group_id = aws_security_group.this.id
  description       = "WireGuard between peers"
  cidr_ipv4         = "0.0.0.0/0"
  ip_protocol       = "udp"
  from_port         = 41641
  to_port           = 41641
}

# The peer relay forwards only for devices that the tailnet's policy names, and cannot decrypt their packets.
resource "aws_vpc_security_group_ingress_rule" "relay" {
  region            = var.provider_region
  security_group_id = aws_security_group.this.id
  description       = "Peer relay"
  cidr_ipv4         = "0.0.0.0/0"
  ip_protocol       = "udp"
  from_port         = local.relay_port
  to_port           = local.relay_port
}

resource "aws_vpc_security_group_egress_rule" "all" {
  region            = var.provider_region
  security_group_id = aws_security_group.this.id
  description       = "To the network and to Tailscale"
  cidr_ipv4         = "0.0.0.0/0"
  ip_protocol       = "-1"
}

# The routers can only read the secret of their OAuth client.
resource "aws_iam_role" "this" {
  name_prefix          = "${var.name}-"
  permissions_boundary = var.permissions_boundary

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { Service = "ec2.amazonaws.com" }
      Action    = "sts:AssumeRole"
    }]
  })

  tags = var.tags
}

resource "aws_iam_role_policy" "oauth_secret" {
  name = "oauth-secret"
  role = aws_iam_role.this.id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect   = "Allow"
      Action   = "secretsmanager:GetSecretValue"
      Resource = "arn:aws:secretsmanager:*:*:secret:${var.oauth_secret}-??????"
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

resource "aws_iam_instance_profile" "this" {
  name_prefix = "${var.name}-"
  role        = aws_iam_role.this.name
  tags        = var.tags
}

# What a router only reads at its first boot.
resource "terraform_data" "settings" {
  input = [var.name, var.oauth_secret, var.routes, var.advertised_tags]
}

# One router per subnet. Tailscale uses the first one that is online.
resource "aws_instance" "this" {
  for_each = var.subnet_ids

  region                      = var.provider_region
  ami                         = data.aws_ssm_parameter.image.value
  instance_type               = var.instance_type
  subnet_id                   = each.value
  vpc_security_group_ids      = [aws_security_group.this.id]
  iam_instance_profile        = aws_iam_instance_profile.this.name
  associate_public_ip_address = var.public
  source_dest_check           = false # required for forwarding

  metadata_options {
    http_endpoint               = "enabled"
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  root_block_device {
    encrypted   = true
    volume_type = "gp3"
    volume_size = 10
  }

  user_data = templatefile("${path.module}/start.sh.tftpl", {
    hostname     = "${var.name}-${each.key}"
    oauth_secret = var.oauth_secret
    routes       = join(",", var.routes)
    tags         = join(",", var.advertised_tags)
    relay_port   = local.relay_port
    gcp          = null
  })

  tags = merge(var.tags, { Name = "${var.name}-${each.key}" })

  lifecycle {
    # A new image or a release's new script must not replace all routers at once, and interrupt access.
    ignore_changes       = [ami, user_data]
    replace_triggered_by = [terraform_data.settings]
  }

  # The first boot needs internet access and the secret.
  depends_on = [aws_iam_role_policy.oauth_secret, aws_vpc_security_group_egress_rule.all]
}
