# Reads the patches. Needs no cloud.

variables {
  profile = "production"
}

run "create" {
  assert {
    condition     = length(output.all_nodes) == 6 && strcontains(output.control_plane[0], "kind: Cilium")
    error_message = "Production must get its patches, and Cilium."
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = length(output.control_plane) == 6
    error_message = "The second plan must not replace resources."
  }
}

run "appends_own_patches" {
  variables {
    profile   = "dev"
    directory = "../../talos/patches/machines"
  }
  assert {
    condition     = output.all_nodes[3] == "${file("../../talos/patches/machines/sysctls.yaml")}# Source: talos/patches/machines/sysctls.yaml\n" && length(output.control_plane) == 3
    error_message = "Your own patches must come last."
  }
}

run "refuses_patches_that_no_node_gets" {
  command = plan
  variables {
    directory = "../../talos/patches/since-v1.14"
  }
  expect_failures = [output.all_nodes]
}
