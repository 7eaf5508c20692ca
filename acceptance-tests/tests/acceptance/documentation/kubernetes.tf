terraform {
  required_providers {
    inferadb = {
      source  = "unpublished.invalid/inferadb-deploy/inferadb"
      version = "~> 0.1"
    }
    kubernetes = {
      source  = "hashicorp/kubernetes"
      version = "~> 3.1"
    }
  }
}

resource "kubernetes_labels" "node" {
  api_version = "v1"
  kind        = "Node"
  labels      = { team = "platform" }

  metadata {
    name = inferadb_cluster.demo.nodes["control-plane-0"].instance_id
  }
}
