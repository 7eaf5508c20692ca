# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

resource "inferadb_flux" "this" {
  cluster_id = [module.cluster.id, module.services, module.backup, module.etcd_snapshots][0] # waits for the roles and buckets

  url         = "https://github.com/inferadb/deploy.git"
  path        = "flux/clusters/prod-nyc1"
  source_name = "revision"
  values = {
    ENVIRONMENT_VALUES = replace(file("${path.module}/../../../../environments/production.applied/nyc1.yaml"), "/\\r|(?m)^image_tags:.*\\n(  .*\\n)*/", "")
  }
}
