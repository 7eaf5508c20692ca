# Creates, scales and destroys a cluster. Needs a cloud. Set `TF_VAR_cidr_block` to a free CIDR block.

provider "inferadb" {
  environment = "test"
}

variables {
  name          = "blue"
  control_plane = { count = 3, machine_type = "small" }
  worker_pools  = { general = { count = 1 } }

  kubernetes_api_allowed_cidrs = ["0.0.0.0/0"]
  talos_api_allowed_cidrs      = ["0.0.0.0/0"]

  # A later run stores credentials in the state.
  secrets_in_state = true

  # In a test, Terraform 1.11 cannot apply an ephemeral variable that has no value.
  config_patches_wo                = []
  control_plane_config_patches_wo  = []
  worker_pool_config_patches_wo    = {}
  digitalocean_controller_token_wo = ""
  secrets_wo                       = ""
}

run "region" {
  module {
    source = "../region"
  }
  variables {
    name = "nyc1"
  }
}

run "create" {
  variables {
    region_id = run.region.id
  }
  assert {
    condition     = output.id == "test/aws/us-east-1/nyc1/blue"
    error_message = "Unexpected ID: ${output.id}"
  }
  assert {
    condition     = sort(keys(output.nodes)) == tolist(["control-plane-0", "control-plane-1", "control-plane-2", "general-0"])
    error_message = "Unexpected nodes: ${jsonencode(keys(output.nodes))}"
  }
  assert {
    condition     = length(distinct([for node in values(output.nodes) : node.zone if node.role == "control-plane"])) == 3
    error_message = "Control-plane nodes must be in different zones."
  }
  assert {
    condition     = startswith(output.endpoint, "https://") && endswith(output.endpoint, ":6443")
    error_message = "Unexpected endpoint: ${output.endpoint}"
  }
  assert {
    condition     = output.kubeconfig == null && output.talosconfig == null
    error_message = "By default, the state must not contain credentials."
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  variables {
    region_id = run.region.id
  }
  assert {
    condition     = alltrue([for node in values(output.nodes) : node.instance_id != "" && node.reboots == 0]) && output.endpoint != ""
    error_message = "The second plan must not replace resources."
  }
}

run "scale_and_add_pool" {
  variables {
    region_id = run.region.id
    worker_pools = {
      general = { count = 2 }
      batch   = { count = 1, machine_type = "small", order = 1 }
    }
    credentials_in_state = true
  }
  assert {
    condition     = length(output.nodes) == 6 && output.nodes["general-1"].pool == "general" && output.nodes["batch-0"].pool == "batch"
    error_message = "The pools must be scaled and added: ${jsonencode(output.nodes)}"
  }
  assert {
    condition     = [for pool in inferadb_cluster.this.worker_pool : pool.name] == ["general", "batch"]
    error_message = "A pool with a higher `order` must come last."
  }
  assert {
    condition     = alltrue([for node in values(output.nodes) : node.reboots == 0])
    error_message = "Existing nodes must not reboot: ${jsonencode(output.nodes)}"
  }
  assert {
    condition     = output.kubeconfig != null && output.talosconfig != null
    error_message = "The outputs must have the credentials in the state."
  }
}

run "remove_pool_and_credentials" {
  variables {
    region_id            = run.region.id
    worker_pools         = { general = { count = 2 } }
    credentials_in_state = false
  }
  assert {
    condition     = output.kubeconfig == null && output.talosconfig == null
    error_message = "The state must not contain credentials."
  }
  assert {
    condition     = length(output.nodes) == 5
    error_message = "The nodes of the removed pool must be deleted: ${jsonencode(keys(output.nodes))}"
  }
}
