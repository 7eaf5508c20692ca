module "talos_patches" {
  source = "../.."

  profile = "production"
}

output "all_nodes" {
  description = "Patches for all nodes, for `config_patches` of the module `talos-cluster`."
  value       = module.talos_patches.all_nodes
}
