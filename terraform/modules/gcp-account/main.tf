data "google_secret_manager_secrets" "markers" {
  filter = "name:inferadb-environment-"
}

locals {
  state_bucket_prefix = "inferadb-states-${var.environment}-${var.project_number}-"

  marker        = "inferadb-environment-${var.environment}"
  other_markers = setsubtract(data.google_secret_manager_secrets.markers.secrets[*].secret_id, [local.marker])
}

# Records that the environment uses this project. It has no value.
resource "google_secret_manager_secret" "marker" {
  secret_id = local.marker

  replication {
    auto {}
  }

  lifecycle {
    precondition {
      condition     = length(local.other_markers) == 0
      error_message = "This project already has another environment: it has the secret ${join(", ", local.other_markers)}. Both would use the same secrets. Use one project for each environment."
    }

    # Pods name the number when they exchange their tokens. A secret's name is `projects/NUMBER/secrets/ID`.
    postcondition {
      condition     = split("/", self.name)[1] == var.project_number
      error_message = "The project ${var.project} has the number ${split("/", self.name)[1]}. Correct `gcp_project_number` in the environment's file, and run `flux inferadb init ${var.environment} --force`."
    }
  }
}

# A region's state is in its own cloud region, so that Terraform works there while another is down
# (docs/architecture-decisions/environments.md).
resource "google_storage_bucket" "states" {
  for_each = var.state_regions

  name                        = "${local.state_bucket_prefix}${each.key}"
  location                    = upper(each.key)
  uniform_bucket_level_access = true
  public_access_prevention    = "enforced"

  versioning {
    enabled = true
  }

  lifecycle_rule {
    action {
      type = "Delete"
    }
    condition {
      days_since_noncurrent_time = 90
    }
  }

  lifecycle {
    prevent_destroy = true
  }

  # The marker checks the number in the name.
  depends_on = [google_secret_manager_secret.marker]
}

# By default, the project's viewers and editors can read the objects of a bucket.
data "google_iam_policy" "states" {
  dynamic "binding" {
    for_each = ["roles/storage.legacyBucketOwner", "roles/storage.legacyObjectOwner"]

    content {
      role    = binding.value
      members = ["projectOwner:${var.project}"]
    }
  }
}

resource "google_storage_bucket_iam_policy" "states" {
  for_each = var.state_regions

  bucket      = google_storage_bucket.states[each.key].name
  policy_data = data.google_iam_policy.states.policy_data
}

resource "google_dns_managed_zone" "this" {
  count = var.zone == null ? 0 : 1

  name        = "inferadb-${var.environment}"
  dns_name    = "${var.zone}."
  description = "InferaDB: ${var.zone}"

  # A new zone can have other name servers. No name in it would resolve until the registrar or the parent zone has them.
  lifecycle {
    prevent_destroy = true
  }
}

resource "google_dns_record_set" "caa" {
  count = var.zone == null ? 0 : 1

  managed_zone = google_dns_managed_zone.this[0].name
  name         = "${var.zone}."
  type         = "CAA"
  ttl          = 3600
  rrdatas      = concat(["0 issue \"letsencrypt.org\""], [for email in var.incident_email[*] : "0 iodef \"mailto:${email}\""])
}

resource "google_dns_record_set" "delegation" {
  for_each = var.delegations

  managed_zone = google_dns_managed_zone.this[0].name
  name         = "${each.key}."
  type         = "NS"
  ttl          = 172800
  rrdatas      = [for server in each.value : "${trimsuffix(server, ".")}."]
}

# FoundationDB needs an HMAC key, which belongs to a service account. It exists before its region, so that an organization
# policy against keys stops `bootstrap` before anything is billed. It has no roles until then.
resource "google_service_account" "backup" {
  for_each = var.backup_regions

  account_id   = "fdb-backup-${each.key}"
  display_name = "FoundationDB backups of ${each.key}"
}
