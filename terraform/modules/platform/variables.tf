variable "name" {
  description = "Name of the region, such as `nyc1`. The cluster's name is `ENVIRONMENT-NAME`."
  type        = string
}

variable "profile" {
  description = "`dev`, `trial`, `staging` or `production`. It selects the Talos patches, and must be the profile of the folder in `flux.path`. It cannot change later."
  type        = string
}

variable "components" {
  description = "`foundationdb` and `inferadb`, if the folder has them. They get their keys, their bucket and a hold on their nodes. It cannot change later."
  type        = set(string)
  default     = []
  nullable    = false

  validation {
    condition     = contains(["", "foundationdb", "foundationdb,inferadb"], join(",", var.components))
    error_message = "`components` must be empty, `[\"foundationdb\"]` or `[\"foundationdb\", \"inferadb\"]`. The folder alone selects the other components."
  }

  validation {
    condition     = var.cloud != "gcp" || length(var.components) == 0 || !contains(["production", "staging"], var.profile)
    error_message = "On Google Cloud, the module cannot create the key for FoundationDB's backups. For `staging` and `production`, use `flux inferadb init`."
  }
}

# tflint-ignore: terraform_unused_declarations # only its validation reads it
variable "accepted_bugs" {
  description = "The known bugs of InferaDB's images that you accept. On a cloud, InferaDB needs all of them."
  type        = set(string)
  default     = []
  nullable    = false

  validation {
    condition     = var.cloud == "docker" || !contains(var.components, "inferadb") || var.accepted_bugs == toset(["allows-revoked-access", "denies-granted-access"])
    error_message = "InferaDB's images give wrong answers, and let each client in `allowed_client_cidrs` act as any user. Read `docs/deploy/images.md` first. Then set `accepted_bugs = [\"denies-granted-access\", \"allows-revoked-access\"]`."
  }
}

variable "cloud" {
  description = "`aws`, `digitalocean`, `docker` or `gcp`. It must be the cloud of the folder in `flux.path`. Pods need roles on AWS, and in `staging` and `production` on Google Cloud, so call `aws-platform` or `gcp-platform` there."
  type        = string

  validation {
    condition     = contains(["aws", "digitalocean", "docker", "gcp"], var.cloud)
    error_message = "`cloud` must be `aws`, `digitalocean`, `docker` or `gcp`. On existing machines, use the resources `inferadb_cluster` and `inferadb_flux`."
  }

  validation {
    condition     = var.cloud != "docker" || !contains(["production", "staging"], var.profile)
    error_message = "Docker has no buckets for the backups of `staging` and `production`. Use the profile `dev`."
  }
}

variable "region" {
  description = "The cloud's region, such as `fra1`. Defaults to the one that `name` stands for."
  type        = string
  default     = null
}

variable "zones" {
  description = "Availability zones. Defaults to the first three of the cloud's region."
  type        = list(string)
  default     = null
}

variable "cidr_block" {
  description = "CIDR block of the region's network."
  type        = string
}

variable "pod_cidr" {
  description = "CIDR block for pods. A change replaces the cluster."
  type        = string
  default     = "10.244.0.0/16"
  nullable    = false
}

variable "service_cidr" {
  description = "CIDR block for services. A change replaces the cluster."
  type        = string
  default     = "10.96.0.0/12"
  nullable    = false
}

variable "admin_cidrs" {
  description = "CIDR blocks allowed to reach the APIs of Kubernetes and Talos. Include the address that Terraform connects from. Required on a cloud."
  type        = list(string)
  default     = null

  validation {
    condition     = (var.admin_cidrs == null) == (var.cloud == "docker")
    error_message = "Set `admin_cidrs` on a cloud, such as `[\"203.0.113.7/32\"]`. Leave it out on Docker, which has no firewall."
  }
}

variable "allowed_client_cidrs" {
  description = "CIDR blocks allowed to reach the apps. Write `[\"0.0.0.0/0\"]` for everybody. Required on a cloud."
  type        = list(string)
  default     = null

  validation {
    condition     = (var.allowed_client_cidrs == null) == (var.cloud == "docker")
    error_message = "Set `allowed_client_cidrs` on a cloud, such as `[\"0.0.0.0/0\"]` for everybody. Leave it out on Docker, where only this machine reaches the apps."
  }

  validation {
    condition     = var.allowed_client_cidrs == null || try(length([for cidr in var.allowed_client_cidrs : cidrhost(cidr, 0)]) > 0, false)
    error_message = "`allowed_client_cidrs` needs at least one CIDR block, and each needs a prefix length, as in `203.0.113.7/32`."
  }
}

variable "domain" {
  description = "DNS zone of the environment, in the same account. You create its records, except that of InferaDB on AWS. Required for `staging` and `production`."
  type        = string
  default     = null

  validation {
    condition     = var.domain != null || !contains(["production", "staging"], var.profile)
    error_message = "Set `domain` to a DNS zone of this account. The certificates need it."
  }
}

variable "dns_record" {
  description = "InferaDB's name in `domain`."
  type        = string
  default     = "api"
  nullable    = false
}

variable "failover" {
  description = "On AWS, the role of this region in InferaDB's DNS record: `PRIMARY` in one region, and `SECONDARY` in the others. Clients follow the healthy one, so a failover needs no change. Required with several `regions`."
  type        = string
  default     = null

  validation {
    condition     = var.cloud == "aws" ? var.failover != null || length(var.regions) <= 1 : var.failover == null
    error_message = "With several regions on AWS, set `failover` to `PRIMARY` in one, and to `SECONDARY` in the others. On other clouds, leave it out."
  }
}

variable "talos_version" {
  description = "Talos version, such as `v1.14.1`. A change upgrades the nodes in place."
  type        = string
}

variable "kubernetes_version" {
  description = "Kubernetes version, such as `1.36.8`. A change upgrades the cluster in place."
  type        = string
}

# The module `talos-cluster` checks the keys and the types of these two.
variable "control_plane" {
  description = "Control-plane nodes, with the keys of this variable in the module `talos-cluster`."
  type        = any
  default     = { count = 3 }
  nullable    = false

  validation {
    condition     = can(keys(var.control_plane))
    error_message = "`control_plane` must be an object, such as `{ count = 3 }`."
  }
}

variable "worker_pools" {
  description = "Worker pools by name, with the keys of this variable in the module `talos-cluster`."
  type        = any
  default     = { general = { count = 3, machine_type = "large" } }
  nullable    = false

  validation {
    condition     = can([for name in keys(var.worker_pools) : keys(var.worker_pools[name])])
    error_message = "`worker_pools` must map each name to an object, such as `{ general = { count = 3 } }`."
  }

  validation {
    condition     = var.cloud != "gcp" || try(alltrue([for pool in var.worker_pools : try(pool.autoscaling, null) == null]), true)
    error_message = "On Google Cloud, the module does not give the cluster autoscaler its groups. Set `count` instead of `autoscaling`."
  }
}

variable "apps" {
  description = "The apps of the folder by name, as in `{ shop = { postgres = true }, blog = {} }`. In `staging` and `production`, each gets a bucket for its volumes, and with `postgres` one for its database."
  type        = map(map(bool))
  default     = {}
  nullable    = false

  validation {
    condition     = alltrue([for app in var.apps : length(setsubtract(keys(app), ["postgres"])) == 0])
    error_message = "An entry of `apps` only takes the key `postgres`."
  }
}

variable "database" {
  description = "FoundationDB's `redundancy` and `volume_size` in `staging` and `production`. It runs on the worker pool `database`."
  type        = object({ redundancy = string, volume_size = string })
  default     = null

  validation {
    condition     = (var.database != null) == (contains(var.components, "foundationdb") && contains(["production", "staging"], var.profile))
    error_message = "Set `database` for `foundationdb` in `staging` and `production`, such as `{ redundancy = \"double\", volume_size = \"64Gi\" }`. Otherwise, leave it out."
  }

  validation {
    condition     = var.database == null || can(regex("^[1-9][0-9]*Gi$", var.database.volume_size))
    error_message = "`volume_size` must be a number of gibibytes, such as `64Gi`."
  }

  validation {
    condition     = var.database == null || try(var.worker_pools.database.count >= { double = 3, triple = 5 }[var.database.redundancy], false)
    error_message = "`redundancy` must be `double` with a `count` of at least 3 in the worker pool `database`, or `triple` with at least 5."
  }
}

variable "backup" {
  description = "FoundationDB's backups: `restorable_days` (30), `snapshot_seconds` (86400), and the `noncurrent_days` (30) for which the bucket keeps a deleted object."
  type        = map(number)
  default     = {}
  nullable    = false

  validation {
    condition     = alltrue([for key, value in var.backup : contains(["noncurrent_days", "restorable_days", "snapshot_seconds"], key) && try(value >= 1 && floor(value) == value, false)])
    error_message = "`backup` only takes whole, positive numbers for `noncurrent_days`, `restorable_days` and `snapshot_seconds`."
  }
}

variable "backup_region" {
  description = "Another region of the cloud for the backups of `staging` and `production`. On DigitalOcean, it has all buckets, must be in another city, and cannot change later. On AWS, it has the replica of FoundationDB's backups: name the standby's region."
  type        = string
  default     = null

  validation {
    condition     = var.cloud != "digitalocean" || !contains(["production", "staging"], var.profile) || try(substr(var.backup_region, 0, 3) != substr(coalesce(var.region, var.name), 0, 3), false)
    error_message = "Set `backup_region` to a region in another city. Otherwise, the backups would be lost with the cluster."
  }

  validation {
    condition     = var.cloud == "digitalocean" || (var.backup_region != null) == (var.database != null)
    error_message = "Outside of DigitalOcean, only FoundationDB's backups have a copy in another region. Set `backup_region` with `database`, and otherwise leave it out."
  }
}

variable "secret_recipients" {
  description = "Public age keys of the people who can decrypt the snapshots of etcd. Required for `staging` and `production` on DigitalOcean. The other clouds encrypt their buckets."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = (length(var.secret_recipients) > 0) == (var.cloud == "digitalocean" && contains(["production", "staging"], var.profile))
    error_message = "Set `secret_recipients` for `staging` and `production` on DigitalOcean, and otherwise leave it out. `age-keygen` creates a key, and prints its public part."
  }

  validation {
    condition     = alltrue([for key in var.secret_recipients : can(regex("^age1[a-z0-9]{58}$", key))])
    error_message = "A public age key starts with `age1`, and has 62 characters."
  }
}

variable "regions" {
  description = "The regions that share one database, by name. Pass the same map to each. They need distinct CIDR blocks."
  type        = map(object({ service_cidr = string, backup_region = string, region = optional(string) }))
  default     = {}
  nullable    = false

  validation {
    condition     = length(distinct([for region in var.regions : region.service_cidr])) == length(var.regions)
    error_message = "Each of `regions` needs a `service_cidr` of its own, because a standby connects to the Services of the active region."
  }

  validation {
    condition     = length(var.regions) == 0 || try(var.regions[var.name].service_cidr == var.service_cidr && var.regions[var.name].backup_region == var.backup_region && var.regions[var.name].region == var.region, false)
    error_message = "`regions` must have this region, with its `service_cidr`, its `backup_region`, and its `region` if that is set."
  }
}

variable "active_region" {
  description = "The one of `regions` whose database accepts writes. It only decides the role of a new cluster: no apply changes the role of a running one. Required with several `regions`."
  type        = string
  default     = null

  validation {
    condition     = var.active_region == null ? length(var.regions) <= 1 : contains(concat(keys(var.regions), [var.name]), var.active_region)
    error_message = "Set `active_region` to one of `regions`."
  }
}

variable "secrets_region" {
  description = "The cloud's region that keeps the generated keys of the environment. Defaults to `region`. Required with several `regions`."
  type        = string
  default     = null

  validation {
    condition     = var.secrets_region != null || length(var.regions) <= 1
    error_message = "Set `secrets_region` to the cloud's region of the environment's first cluster, so that all regions get the same keys."
  }
}

variable "talos_patches" {
  description = "Directory with your own machine config patches, as for `directory` in the module `talos-patches`."
  type        = string
  default     = null
}

variable "deletion_protection" {
  description = "Whether to refuse to destroy or replace the cluster. Defaults to `true` with the profile `production`."
  type        = bool
  default     = null
}

variable "destroy_if_unreachable" {
  description = "Whether a destroy gives up a cluster that does not respond, although a workload may hold it. Apply it first."
  type        = bool
  default     = null
}

variable "permissions_boundary" {
  description = "On AWS, the ARN of the policy that limits the roles of the nodes."
  type        = string
  default     = null
}

variable "git_url" {
  description = "URL of the Git repository with the cluster's folder, which starts with `https://` or `ssh://`."
  type        = string
}

variable "flux" {
  description = "`path` is the cluster's folder, from the root of the repository. `branch`, `checkout`, `follow_branch`, `manifests_url` and `manifests_sha256` are the attributes of `inferadb_flux`, and `timeout` limits its wait."
  type        = map(string)

  validation {
    condition     = length(setsubtract(keys(var.flux), ["branch", "checkout", "follow_branch", "manifests_sha256", "manifests_url", "path", "timeout"])) == 0
    error_message = "`flux` only takes the keys `branch`, `checkout`, `follow_branch`, `manifests_sha256`, `manifests_url`, `path` and `timeout`."
  }

  validation {
    condition     = can(var.flux.path)
    error_message = "`flux` needs the key `path`."
  }
}

variable "secrets" {
  description = "Secrets by `NAMESPACE/NAME`, which reach no state and no plan. `flux-system` has Flux' credentials for Git, `secret-store/NAME` a secret of the platform, and `APP/env` an app's variables. Null keeps the Secrets that exist."
  type        = map(map(string))
  default     = null
  ephemeral   = true
  sensitive   = true
}

variable "digitalocean_controller_token" {
  description = "API token with which the cluster's controllers manage volumes and nodes. Do not use Terraform's own. Required on DigitalOcean."
  type        = string
  default     = null
  ephemeral   = true
  sensitive   = true
}

variable "secrets_version" {
  description = "Version of `secrets` and `digitalocean_controller_token`. Raise it after you have changed or removed one."
  type        = number
  default     = 1
  nullable    = false
}

variable "accept_data_loss" {
  description = "Volume claims that a change of the folder may delete with their data, as `NAMESPACE/NAME`. An entry only counts in the apply that adds it."
  type        = set(string)
  default     = null
}
