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

  validation {
    condition     = contains([1, 3, 5, 7], var.control_plane.count)
    error_message = "`control_plane.count` must be 1, 3, 5 or 7, because etcd needs a majority of members."
  }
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

  validation {
    condition     = alltrue([for name in keys(var.worker_pools) : can(regex("^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$", name))])
    error_message = "The names of `worker_pools` must have 1 to 32 lowercase letters, digits and hyphens, and start and end with a letter or digit."
  }

  validation {
    condition     = alltrue([for pool in values(var.worker_pools) : pool.count == null ? pool.autoscaling != null : pool.count >= 0 && pool.count <= 1000 && floor(pool.count) == pool.count])
    error_message = "`count` must be a whole number from 0 to 1000. Only pools with `autoscaling` can omit it."
  }

  validation {
    condition     = alltrue([for pool in values(var.worker_pools) : pool.order >= 0 && pool.order <= 1000 && floor(pool.order) == pool.order])
    error_message = "`order` must be a whole number from 0 to 1000."
  }

  validation {
    condition     = alltrue([for pool in values(var.worker_pools) : pool.disk_size == null || try(pool.disk_size >= 11 && pool.disk_size <= 16384, false)])
    error_message = "`disk_size` must be 11 to 16384 GiB."
  }

  validation {
    condition     = alltrue(flatten([for pool in values(var.worker_pools) : [for taint in coalesce(pool.taints, []) : can(regex("^[^:=]+(=[^:=]*)?:(NoSchedule|PreferNoSchedule|NoExecute)$", taint))]]))
    error_message = "`taints` must have the form `KEY=VALUE:EFFECT` or `KEY:EFFECT`. `EFFECT` is `NoSchedule`, `PreferNoSchedule` or `NoExecute`."
  }
}
