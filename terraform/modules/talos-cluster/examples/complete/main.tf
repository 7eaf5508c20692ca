# A cluster with Cilium, a general worker pool and one for databases.

variable "cidr_block" {
  description = "CIDR block of the region's network."
  type        = string
  default     = "10.10.0.0/16"
}

variable "admin_cidrs" {
  description = "CIDR blocks allowed to reach the Kubernetes API and the Talos API, such as `[\"203.0.113.7/32\"]`. Include the address that Terraform connects from."
  type        = list(string)
}

provider "inferadb" {
  environment = "example"
}

module "region" {
  source = "../../../region"

  name       = "nyc1"
  cidr_block = var.cidr_block
}

module "cluster" {
  source = "../.."

  name      = "example-nyc1"
  region_id = module.region.id
  ingress   = true

  control_plane = {
    count          = 3
    machine_type   = "medium"
    config_patches = provider::inferadb::cilium_patches("v1.14.1")
  }

  worker_pools = {
    general  = { count = 2 }
    database = { count = 3, machine_type = "large", disk_size = 100, taints = ["dedicated=database:NoSchedule"] }
  }

  pod_cidr     = "10.110.0.0/16"
  service_cidr = "10.210.0.0/16"

  config_patches = [file("${path.module}/../../../../talos/patches/since-v1.14/common/kubelet.yaml")]

  kubernetes_api_allowed_cidrs = var.admin_cidrs
  talos_api_allowed_cidrs      = var.admin_cidrs
  tags                         = { owner = "platform" }
}

output "endpoint" {
  description = "URL of the Kubernetes API."
  value       = module.cluster.endpoint
}

output "cluster_id" {
  description = "ID of the cluster. `terraform-provider-inferadb kubeconfig ID` prints a short-lived kubeconfig."
  value       = module.cluster.id
}
