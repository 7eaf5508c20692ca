# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

locals {
  fixed_keys = {
    FIXED_ACCOUNT             = "123456789012"
    FIXED_AWS_REGION          = ""
    FIXED_BACKUP_REGION       = ""
    FIXED_BUCKET_PREFIX       = "idb-123456789012"
    FIXED_CIDR_BLOCK          = "10.6.0.0/16"
    FIXED_CLOUD               = "aws"
    FIXED_CLUSTER_PREFIX      = "trial"
    FIXED_COMPONENTS          = "[inferadb, foundationdb]"
    FIXED_DATABASE_REDUNDANCY = "single"
    FIXED_DISK_ENCRYPTION     = "false"
    FIXED_DOMAIN              = ""
    FIXED_DRILL               = "false"
    FIXED_GCP_PROJECT_NUMBER  = ""
    FIXED_HOME                = "aws"
    FIXED_OIDC_ISSUER_URL     = ""
    FIXED_POD_CIDR            = "10.106.0.0/16"
    FIXED_PROFILE             = "trial"
    FIXED_PUBLIC_ENDPOINT     = "true"
    FIXED_REGION              = "us-east-1"
    FIXED_SERVICE_CIDR        = "10.206.0.0/16"
    FIXED_TALOS_PATCHES       = "since-v1.14"
    FIXED_VAULT_INFERADB      = "false"
    FIXED_ZONES               = "[us-east-1a]"
  }
}

# tflint-ignore: terraform_required_providers
resource "inferadb_flux" "this" {
  cluster_id = [module.cluster.id, module.services][0] # waits for the roles and buckets

  url         = "https://github.com/inferadb/deploy.git"
  path        = "flux/clusters/trial-nyc1"
  source_name = "revision"

  values = merge(local.fixed_keys, {
    ENVIRONMENT_VALUES = replace(file("${path.module}/../../../../environments/trial.applied/nyc1.yaml"), "/\\r|(?m)^image_tags:.*\\n(  .*\\n)*/", "")
  })
  fixed_values = { for key in keys(local.fixed_keys) : key => "A running region keeps this key of the environment's file." }
}
