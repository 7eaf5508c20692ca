output "id" {
  description = "ID of the budget."
  value       = google_billing_budget.monthly.id
}
