# With a direct reference, OpenTofu has no credentials in any plan that updates the cluster.
locals {
  cluster_id = inferadb_cluster.prod_nyc1.id
}

ephemeral "inferadb_kubeconfig" "prod_nyc1" {
  cluster_id = local.cluster_id
  ttl        = "2h"
}
