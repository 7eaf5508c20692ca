# For a region on Google Cloud, `flux inferadb init` replaces this file with terraform/clouds/gcp.tf.tmpl. Until then, Terraform
# does not need the provider `hashicorp/google`.

locals {
  has_google_provider = false
  gcp_routers         = {}
}
