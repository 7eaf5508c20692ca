locals {
  secrets = "projects/${split("/", var.oidc_provider_id)[1]}/secrets"
  buckets = "${var.bucket_prefix}-${var.environment}-"

  pods           = "principal://iam.googleapis.com/${trimsuffix(var.oidc_provider_id, "/providers/kubernetes")}/subject/system:serviceaccount"
  backup_account = "serviceAccount:fdb-backup-${var.region}@${var.project}.iam.gserviceaccount.com"

  # A pattern, so that adding a region changes no role of another.
  is_backup_bucket = join(" && ", [
    "resource.name.startsWith('projects/_/buckets/${local.buckets}')",
    "(resource.name.endsWith('-fdb-backup') && resource.type == 'storage.googleapis.com/Bucket' || resource.name.extract('/buckets/{name}/objects/').endsWith('-fdb-backup'))",
  ])

  grants = merge(
    !var.secret_store ? {} : {
      # The secrets that start with `inferadb-` have the CA keys of the clusters.
      external-secrets = {
        member = "${local.pods}:external-secrets:external-secrets"
        role   = "roles/secretmanager.secretAccessor"
        condition = join(" && ", [
          "resource.name.startsWith('${local.secrets}/')",
          "!resource.name.startsWith('${local.secrets}/inferadb-')",
          "(!resource.name.startsWith('${local.secrets}/bucket-') || resource.name.startsWith('${local.secrets}/bucket-${var.region}-backup/'))",
        ])
      }
    },
    {
      for namespace in var.app_namespaces : "apps-${namespace}" => {
        member    = "${local.pods}:${namespace}:default"
        role      = "roles/secretmanager.secretAccessor"
        condition = "resource.name.startsWith('${local.secrets}/apps_${namespace}_')"
      }
    },
    # cert-manager/cert-manager, pkg/issuer/acme/dns/clouddns/clouddns.go. The condition is the "restrictive" one in Cloud DNS'
    # page "Set and manage IAM policies for managed zones".
    !var.dns_challenges ? {} : {
      dns-reader = { member = "${local.pods}:cert-manager:cert-manager", role = "roles/dns.reader", condition = null }
      dns-challenges = {
        member = "${local.pods}:cert-manager:cert-manager"
        role   = "roles/dns.admin"
        condition = join(" ", [
          "resource.type == 'dns.googleapis.com/Change' || (resource.type == 'dns.googleapis.com/ResourceRecordSet'",
          "&& resource.name.extract('/rrsets/{name}/').startsWith('_acme-challenge.') && resource.name.endsWith('/TXT'))",
        ])
      }
    },
    var.backup_bucket == null ? {} : {
      find-backups = { member = local.backup_account, role = "roles/storage.bucketViewer", condition = local.is_backup_bucket }
      read-backups = { member = local.backup_account, role = "roles/storage.objectViewer", condition = local.is_backup_bucket }
    },
  )

  retention_days = {
    for store, days in {
      loki   = try(var.observability_retention_days.logs, null)
      tempo  = try(var.observability_retention_days.traces, null)
      thanos = try(var.observability_retention_days.metrics, null)
    } : store => days if days != null
  }
}

resource "google_project_iam_member" "this" {
  for_each = local.grants

  project = var.project
  member  = each.value.member
  role    = each.value.role

  dynamic "condition" {
    for_each = each.value.condition[*]

    content {
      title      = "${var.environment}-${var.region}-${each.key}"
      expression = condition.value
    }
  }
}

# FoundationDB replaces objects, for which Cloud Storage requires the permission to delete them. The bucket's retention policy
# keeps their versions.
resource "google_storage_bucket_iam_member" "backup" {
  count = var.backup_bucket == null ? 0 : 1

  bucket = var.backup_bucket
  member = local.backup_account
  role   = "roles/storage.objectUser"
}

# Barman checks the bucket, and deletes expired backups itself. The bucket's retention policy keeps their versions.
resource "google_storage_bucket_iam_member" "postgres" {
  for_each = {
    for pair in setproduct(keys(var.postgres_buckets), ["legacyBucketReader", "objectUser"]) : join("/", pair) => pair
  }

  bucket = var.postgres_buckets[each.value[0]]
  member = "${local.pods}:${each.value[0]}:postgres"
  role   = "roles/storage.${each.value[1]}"
}

# restic also deletes expired backups itself.
resource "google_storage_bucket_iam_member" "volumes" {
  for_each = var.volume_buckets

  bucket = each.value
  member = "${local.pods}:${each.key}:volume-backups"
  role   = "roles/storage.objectUser"
}

# The job can neither read nor replace a snapshot.
resource "google_storage_bucket_iam_member" "etcd_snapshots" {
  count = var.etcd_snapshot_bucket == null ? 0 : 1

  bucket = var.etcd_snapshot_bucket
  member = "${local.pods}:etcd-snapshots:etcd-snapshots"
  role   = "roles/storage.objectCreator"
}

resource "google_storage_bucket" "observability" {
  for_each = local.retention_days

  name                        = "${local.buckets}${var.region}-${each.key}"
  location                    = upper(var.provider_region)
  uniform_bucket_level_access = true
  public_access_prevention    = "enforced"
  force_destroy               = var.force_destroy
  labels                      = { store = each.key }

  # Compaction deletes most objects within hours, and Google would charge each for a week.
  soft_delete_policy {
    retention_duration_seconds = 0
  }

  # The stores delete expired objects themselves. This rule deletes what they missed, and must not run first: queries fail if an
  # indexed object is missing.
  lifecycle_rule {
    action {
      type = "Delete"
    }
    condition {
      age = each.value + 14
    }
  }
}

# It replaces the default policy, with which the project's viewers could read all logs.
data "google_iam_policy" "observability" {
  for_each = local.retention_days

  binding {
    role    = "roles/storage.legacyBucketOwner"
    members = ["projectOwner:${var.project}"]
  }

  dynamic "binding" {
    for_each = ["roles/storage.legacyBucketReader", "roles/storage.objectUser"]

    content {
      role    = binding.value
      members = ["${local.pods}:monitoring:${each.key}"]
    }
  }
}

resource "google_storage_bucket_iam_policy" "observability" {
  for_each = local.retention_days

  bucket      = google_storage_bucket.observability[each.key].name
  policy_data = data.google_iam_policy.observability[each.key].policy_data
}
