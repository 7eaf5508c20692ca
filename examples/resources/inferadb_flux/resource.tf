variable "git_token" {
  type      = string
  ephemeral = true
}

resource "inferadb_flux" "prod" {
  cluster_id = inferadb_cluster.prod_nyc1.id
  url        = "https://github.com/example/fleet.git"
  path       = "clusters/production"

  values       = { REGION = "nyc1", STORAGE_CLASS = "fast" }
  fixed_values = { STORAGE_CLASS = "A claim cannot move to another class." }

  secrets_wo         = { flux-system = { username = "git", password = var.git_token } }
  secrets_wo_version = 1
}
