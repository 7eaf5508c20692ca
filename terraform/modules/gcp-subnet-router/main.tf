# Separate instances instead of pods, so that the network is reachable while the cluster is down.

locals {
  relay_port = 40000
}

resource "google_service_account" "this" {
  account_id   = "ts-${var.name}"
  display_name = "Tailscale subnet routers of ${var.name}"
}

# Terraform does not manage the secret, so the role is granted in the project.
resource "google_project_iam_member" "oauth_secret" {
  count = var.aws == null ? 1 : 0

  project = google_service_account.this.project
  member  = "serviceAccount:${google_service_account.this.email}"
  role    = "roles/secretmanager.secretAccessor"

  condition {
    title      = "${var.name}-router"
    expression = "resource.name.extract('/secrets/{name}/') == '${var.oauth_secret}'"
  }
}

moved {
  from = google_project_iam_member.auth_key
  to   = google_project_iam_member.oauth_secret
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

# What a router only reads at its first boot.
resource "terraform_data" "settings" {
  input = [var.oauth_secret, var.routes, var.advertised_tags, try(var.aws.region, null)]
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
    hostname     = "${var.name}-${each.key}"
    oauth_secret = var.oauth_secret
    routes       = join(",", var.routes)
    tags         = join(",", var.advertised_tags)
    relay_port   = local.relay_port
    gcp          = { project = google_service_account.this.project, aws = var.aws }
  })

  lifecycle {
    # A new image or a release's new script must not replace all routers at once, and interrupt access.
    ignore_changes       = [boot_disk[0].initialize_params[0].image, metadata_startup_script]
    replace_triggered_by = [terraform_data.settings]
  }

  depends_on = [google_project_iam_member.oauth_secret]
}
