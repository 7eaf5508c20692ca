output "instance_ids" {
  description = "IDs of the routers by zone."
  value       = { for zone, instance in google_compute_instance.this : zone => instance.id }
}
