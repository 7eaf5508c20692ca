# Separate instances instead of pods, so that the network is reachable while the cluster is down.

locals {
  relay_port = 40000
}

resource "google_service_account" "this" {
  account_id   = "ts-${var.name}"
  display_name = "Tailscale subnet routers of ${var.name}"
}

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
          "accounts.google.com:aud"  = google_service_account.this.unique_id
          "accounts.google.com:oaud" = "sts.amazonaws.com"
          "accounts.google.com:sub"  = google_service_account.this.unique_id
        }
      }
    }]
  })
}

resource "aws_iam_role_policy" "auth_key" {
  name = "auth-key"
  role = aws_iam_role.this.id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect   = "Allow"
      Action   = "secretsmanager:GetSecretValue"
      Resource = "arn:aws:secretsmanager:${var.aws_region}:*:secret:${var.auth_key_secret}-??????"
    }]
  })
}

# Direct connections, and the peer relay. That forwards only for devices that the tailnet's policy names.
resource "google_compute_firewall" "this" {
  name          = "${var.name}-router"
  network       = var.network_id
  source_ranges = ["0.0.0.0/0"]
  target_tags   = ["${var.name}-router"]

  allow {
    protocol = "udp"
    ports    = [41641, local.relay_port]
  }
}

# Tailscale uses the first router that is online.
resource "google_compute_instance" "this" {
  for_each = var.subnet_ids

  name                      = "${var.name}-router-${each.key}"
  zone                      = each.key
  machine_type              = var.machine_type
  can_ip_forward            = true
  allow_stopping_for_update = true
  tags                      = google_compute_firewall.this.target_tags

  boot_disk {
    initialize_params {
      image = "projects/debian-cloud/global/images/family/debian-13"
      size  = 10
      type  = "pd-balanced"
    }
  }

  network_interface {
    subnetwork = each.value

    # A public address: other regions cannot reach a relay behind Cloud NAT.
    access_config {}
  }

  service_account {
    email  = google_service_account.this.email
    scopes = ["cloud-platform"]
  }

  shielded_instance_config {
    enable_secure_boot = true
  }

  metadata = { block-project-ssh-keys = "true" }
  metadata_startup_script = templatefile("${path.module}/../tailscale-subnet-router/start.sh.tftpl", {
    hostname        = "${var.name}-${each.key}"
    auth_key_secret = var.auth_key_secret
    routes          = join(",", var.routes)
    tags            = join(",", var.advertised_tags)
    relay_port      = local.relay_port
    gcp             = { aws_region = var.aws_region, role_arn = aws_iam_role.this.arn }
  })

  lifecycle {
    # A new image alone must not replace the routers and interrupt access.
    ignore_changes = [boot_disk[0].initialize_params[0].image]
  }

  depends_on = [aws_iam_role_policy.auth_key]
}
