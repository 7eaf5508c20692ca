output "control_plane" {
  description = "`control_plane` with all keys."
  value       = var.control_plane
}

output "worker_pools" {
  description = "`worker_pools` with all keys."
  value       = var.worker_pools
}
