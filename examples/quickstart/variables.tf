variable "environment" {
  description = "Name of the environment, part of all names and tags."
  type        = string
  default     = "quickstart"
}

variable "provider_type" {
  description = "Cloud to use: `aws`, `digitalocean` or `gcp`. `make quickstart` sets it to the one that it simulates."
  type        = string
  default     = "aws"
}

variable "cidr_block" {
  description = "CIDR block of the network. `make quickstart` sets a loopback range, which makes the simulated nodes reachable."
  type        = string
  default     = "10.20.0.0/16"
}

variable "admin_cidrs" {
  description = "CIDR blocks allowed to reach the Kubernetes API and the Talos API, such as `[\"203.0.113.7/32\"]`. Include the address that Terraform connects from."
  type        = list(string)
}

variable "worker_count" {
  description = "Number of worker nodes. Changes scale the pool in place."
  type        = number
  default     = 2
}
