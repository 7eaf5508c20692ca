# Generated from environments/trial.yaml by `flux inferadb init trial`. Do not edit.

resource "inferadb_flux" "this" {
  cluster_id = [module.cluster.id, module.services][0] # waits for the roles and buckets

  url         = "https://github.com/inferadb/deploy.git"
  path        = "flux/clusters/trial-nyc1"
  source_name = "revision"
  values = {
    ENVIRONMENT_VALUES = replace(file("${path.module}/../../../../environments/trial.applied/nyc1.yaml"), "/\\r|(?m)^image_tags:.*\\n(  .*\\n)*/", "")
  }
}
