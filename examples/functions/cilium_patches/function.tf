locals {
  control_plane_patches = provider::inferadb::cilium_patches("v1.14.1")
}
