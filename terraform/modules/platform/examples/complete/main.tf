provider "inferadb" {
  environment = "trial"
}

variable "cidr_blocks" {
  description = "Network of each region."
  type        = map(string)
  default     = { nyc1 = "10.60.0.0/16", sfo1 = "10.61.0.0/16", fra1 = "10.62.0.0/16" }
}

variable "zone_id" {
  description = "ID of your zone in Route 53."
  type        = string
}

variable "controller_token" {
  description = "API token for the clusters' controllers."
  type        = string
  ephemeral   = true
}

variable "webhook_url" {
  description = "URL that gets the pages."
  type        = string
  ephemeral   = true
}

# All regions sync the same folder. A change reaches one at a time, and stops at the first that fails.
module "platform" {
  source   = "../.."
  for_each = var.cidr_blocks

  name       = each.key
  profile    = "trial"
  cloud      = "digitalocean"
  cidr_block = each.value

  admin_cidrs          = ["203.0.113.7/32"]
  allowed_client_cidrs = ["0.0.0.0/0"]

  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  control_plane      = { count = 1 }
  worker_pools       = { general = { count = 1, machine_type = "s-4vcpu-8gb" } }

  git_url = "https://github.com/example/deploy.git"
  flux    = { path = "flux/clusters/trial" }

  digitalocean_controller_token = var.controller_token
  secrets                       = { "secret-store/webhook" = { url = var.webhook_url } }
}

# Records of your own, with any provider.
resource "aws_route53_record" "hello" {
  for_each = module.platform

  zone_id = var.zone_id
  name    = "hello.example.com"
  type    = "A"
  ttl     = 60
  records = [each.value.ingress_address]

  set_identifier                   = each.key
  multivalue_answer_routing_policy = true
}
