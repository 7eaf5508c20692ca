resource "inferadb_cluster" "prod_nyc1" {
  name               = "prod-nyc1"
  region_id          = inferadb_region.nyc1.id
  talos_version      = "v1.14.1"
  kubernetes_version = "1.36.8"
  ingress            = true # receives traffic from the region's ingress load balancer

  kubernetes_api_allowed_cidrs = ["203.0.113.7/32"] # the address that you connect from
  talos_api_allowed_cidrs      = ["203.0.113.7/32"]

  control_plane {
    count        = 3
    machine_type = "medium"
  }

  worker_pool {
    name         = "general"
    count        = 3
    machine_type = "large"
  }

  worker_pool {
    name         = "database"
    count        = 9
    machine_type = "large"
    labels       = { "inferadb.com/pool" = "database" }
    taints       = ["dedicated=database:NoSchedule"]
  }

  # Talos machine config patches for all nodes
  config_patches = [<<-YAML
    apiVersion: v1alpha1
    kind: KubeletConfig
    config:
      imageMaximumGCAge: 168h # deletes unused images after a week
  YAML
  ]
}
