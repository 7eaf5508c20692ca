variable "control_plane" {
  description = "As in `talos-cluster`."
  type = object({
    count        = optional(number, 3)
    machine_type = optional(string, "medium")

    # BEGIN control_plane, which `make docs` derives from the provider
    config_patches = optional(list(string))
    disk_size      = optional(number)
    disk_type      = optional(string)
    zones          = optional(list(string))
    # END control_plane
  })
}

variable "worker_pools" {
  description = "As in `talos-cluster`."
  type = map(object({
    machine_type = optional(string, "medium")
    labels       = optional(map(string), {})
    order        = optional(number, 0)

    # BEGIN worker_pool, which `make docs` derives from the provider
    annotations     = optional(map(string))
    config_patches  = optional(list(string))
    count           = optional(number)
    disk_size       = optional(number)
    disk_type       = optional(string)
    extensions      = optional(set(string))
    max_surge       = optional(number)
    max_unavailable = optional(number)
    schematic_id    = optional(string)
    taints          = optional(list(string))
    talos_version   = optional(string)
    zones           = optional(list(string))
    autoscaling = optional(object({
      max = number
      min = number
    }))
    spot = optional(object({
      instance_types = optional(list(string))
      max_price      = optional(string)
      on_demand_base = optional(number)
    }))
    # END worker_pool
  }))
}
