# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

locals {
  fixed_keys = {
    FIXED_ACCOUNT             = "210987654321"
    FIXED_AWS_REGION          = ""
    FIXED_BACKUP_REGION       = ""
    FIXED_BUCKET_PREFIX       = "inferadb"
    FIXED_CIDR_BLOCK          = "10.10.0.0/16"
    FIXED_CLOUD               = "aws"
    FIXED_CLUSTER_PREFIX      = "prod"
    FIXED_COMPONENTS          = "[inferadb, foundationdb]"
    FIXED_DATABASE_REDUNDANCY = "three_data_hall"
    FIXED_DISK_ENCRYPTION     = "false"
    FIXED_DOMAIN              = "inferadb.com"
    FIXED_DRILL               = "false"
    FIXED_GCP_PROJECT_NUMBER  = ""
    FIXED_HOME                = "aws"
    FIXED_OIDC_ISSUER_URL     = ""
    FIXED_POD_CIDR            = "10.110.0.0/16"
    FIXED_PROFILE             = "production"
    FIXED_PUBLIC_ENDPOINT     = "false"
    FIXED_REGION              = "us-east-1"
    FIXED_SERVICE_CIDR        = "10.210.0.0/16"
    FIXED_TALOS_PATCHES       = "since-v1.14"
    FIXED_VAULT_INFERADB      = "false"
    FIXED_ZONES               = "[us-east-1a, us-east-1b, us-east-1c]"
  }
}

# tflint-ignore: terraform_required_providers
resource "inferadb_flux" "this" {
  cluster_id = [module.cluster.id, module.services, module.backup, module.etcd_snapshots][0] # waits for the roles and buckets

  url         = "https://github.com/inferadb/deploy.git"
  path        = "flux/clusters/prod-nyc1"
  source_name = "revision"

  values = merge(local.fixed_keys, {
    ENVIRONMENT_VALUES = replace(file("${path.module}/../../../../environments/production.applied/nyc1.yaml"), "/\\r|(?m)^image_tags:.*\\n(  .*\\n)*/", "")
  })
  fixed_values = { for key in keys(local.fixed_keys) : key => "A running region keeps this key of the environment's file." }
}
