data "google_project" "this" {}

resource "google_monitoring_notification_channel" "this" {
  for_each = toset(var.emails)

  display_name = "Budget of ${var.environment}"
  type         = "email"
  labels       = { email_address = each.key }

  lifecycle {
    # The budget must stop using a channel before that is deleted.
    create_before_destroy = true
  }
}

resource "google_billing_budget" "monthly" {
  billing_account = var.billing_account
  display_name    = "inferadb-${var.environment}-monthly"

  budget_filter {
    projects = ["projects/${data.google_project.this.number}"]
  }

  amount {
    specified_amount {
      units = tostring(ceil(var.monthly_limit))
    }
  }

  threshold_rules {
    spend_basis       = "FORECASTED_SPEND"
    threshold_percent = 0.8
  }

  threshold_rules {
    spend_basis       = "CURRENT_SPEND"
    threshold_percent = 1
  }

  all_updates_rule {
    monitoring_notification_channels = [for channel in google_monitoring_notification_channel.this : channel.id]
  }
}
