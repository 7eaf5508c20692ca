# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

resource "inferadb_flux" "this" {
  cluster_id = [module.cluster.id, module.services, module.backup, module.etcd_snapshots][0] # waits for the roles and buckets

  url         = "https://github.com/inferadb/deploy.git"
  path        = "flux/clusters/staging-nyc1"
  source_name = "revision"
  values = {
    ENVIRONMENT_VALUES = replace(file("${path.module}/../../../../environments/staging.applied/nyc1.yaml"), "/\\r|(?m)^image_tags:.*\\n(  .*\\n)*/", "")
  }
}
