output "all_nodes" {
  description = "Patches for all nodes, for `config_patches` of the module `talos-cluster`."
  value = concat(
    [for name in local.all_nodes : file("${local.patches}/${name}")],
    local.mirrors,
    local.trusted_roots,
    [for name in local.own : local.own_texts[name] if dirname(name) == "."],
  )

  precondition {
    condition     = length(local.misplaced) == 0
    error_message = "No node would get the Talos patches ${join(", ", local.misplaced)}. Move them to the top of their directory, or into `control-plane`."
  }
}

output "control_plane" {
  description = "Patches for control-plane nodes, for `control_plane.config_patches` of the module `talos-cluster`."
  value = concat(
    [for name in local.control_plane : lookup(local.references, name, file("${local.patches}/${name}"))],
    local.oidc,
    [for name in local.own : local.own_texts[name] if dirname(name) == "control-plane"],
  )
}
